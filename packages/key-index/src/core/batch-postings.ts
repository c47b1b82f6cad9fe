import { encodeUtf8 } from "@stratalog/base";
import {
  MESSAGE_ID_HEADER,
  murmur2,
  partitionOfHash,
  type RecordCursor,
} from "@stratalog/record-batch";
import type { IndexSettings, MisplacedKey } from "./index-settings.ts";
import type { KeyHasher } from "./key-hash.ts";
import { postingOf } from "./posting.ts";
import { PostingList } from "./posting-list.ts";

const ID_NAME = encodeUtf8(MESSAGE_ID_HEADER);
/** The span of a compacted or malformed batch says little about its records. */
const FIRST_ROWS_MAX = 4_096;

/** The keys and message ids of one batch. Offsets count from its first one. */
export class BatchPostings extends PostingList {
  /** The first such key. None of them has a posting. */
  misplaced: MisplacedKey | undefined;
  misplacedCount = 0;
}

/** What a scan needs besides the records. */
export interface ScanRules {
  readonly settings: IndexSettings;
  readonly partition: number;
  readonly hasher: KeyHasher;
  /** Whether every key counts as the partition's own, unchecked. */
  readonly trustsPlaces?: boolean;
}

/** Walks a batch's records. Undefined when they are malformed. */
export function scanPostings(
  batch: { readonly baseOffset: number; readonly span: number; readonly isInTransaction: boolean },
  cursor: RecordCursor,
  { settings, partition, hasher, trustsPlaces = false }: ScanRules,
): BatchPostings | undefined {
  const { baseOffset, span, isInTransaction } = batch;
  const found = new BatchPostings(Math.max(0, Math.min(span, FIRST_ROWS_MAX)));
  const { bytes } = cursor;
  const hasKeys = settings.keys !== "off";
  const hasIds = settings.idWindowMs > 0;
  let last = -1;
  while (cursor.next()) {
    const { keyStart, keyLength } = cursor;
    const offset = cursor.offset - baseOffset;
    if (offset <= last || offset >= span) return undefined;
    last = offset;
    if (hasKeys && keyLength >= 0) {
      const keyEnd = keyStart + keyLength;
      const rightPartition = trustsPlaces
        ? partition
        : partitionOfHash(murmur2(bytes, keyStart, keyEnd), settings.partitionCount);
      const posting = postingOf(offset, cursor.valueLength < 0);
      if (rightPartition === partition) {
        found.add(hasher.hash("key", bytes, keyStart, keyEnd), posting);
      } else if (found.misplacedCount++ === 0) {
        const key = Uint8Array.from(bytes.subarray(keyStart, keyEnd));
        found.misplaced = { offset, key, rightPartition };
      }
    }
    const id = hasIds ? cursor.header(ID_NAME) : undefined;
    if (id) found.add(hasher.hash("id", id), postingOf(offset, isInTransaction));
  }
  return cursor.isCorrupt ? undefined : found;
}
