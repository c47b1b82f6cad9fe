import { encodeUtf8 } from "@stratalog/base";
import {
  MESSAGE_ID_HEADER,
  murmur2,
  partitionOfHash,
  type RecordCursor,
} from "@stratalog/record-batch";
import type { IndexSettings, MisplacedKey } from "./index-settings.ts";
import { HASH_WORDS, type KeyHash, type KeyHasher } from "./key-hash.ts";
import { type Posting, postingOf } from "./posting.ts";

const ID_NAME = encodeUtf8(MESSAGE_ID_HEADER);

/** The keys and message ids of one batch. Offsets count from its first one. */
export class BatchPostings {
  readonly postings: Posting[] = [];
  /** The first such key. None of them has a posting. */
  misplaced: MisplacedKey | undefined;
  misplacedCount = 0;
  readonly #words: number[] = [];

  /** Writes the hash of a posting into `hash`. */
  hashAt(row: number, hash: KeyHash = new Uint32Array(HASH_WORDS)): KeyHash {
    for (let word = 0; word < HASH_WORDS; word++) {
      hash[word] = this.#words[HASH_WORDS * row + word] as number;
    }
    return hash;
  }

  add(hash: KeyHash, posting: Posting): void {
    this.#words.push(hash[0] as number, hash[1] as number, hash[2] as number);
    this.postings.push(posting);
  }
}

/** What a scan needs besides the records. */
export interface ScanRules {
  readonly settings: IndexSettings;
  readonly partition: number;
  readonly hasher: KeyHasher;
}

/** Walks a batch's records. Undefined when they are malformed. */
export function scanPostings(
  batch: { readonly baseOffset: number; readonly span: number; readonly isInTransaction: boolean },
  cursor: RecordCursor,
  { settings, partition, hasher }: ScanRules,
): BatchPostings | undefined {
  const found = new BatchPostings();
  let last = -1;
  while (cursor.next()) {
    const { bytes, keyStart, keyLength } = cursor;
    const offset = cursor.offset - batch.baseOffset;
    if (offset <= last || offset >= batch.span) return undefined;
    last = offset;
    if (settings.keys !== "off" && keyLength >= 0) {
      const keyEnd = keyStart + keyLength;
      const rightPartition = partitionOfHash(
        murmur2(bytes, keyStart, keyEnd),
        settings.partitionCount,
      );
      const posting = postingOf(offset, cursor.valueLength < 0);
      if (rightPartition === partition) {
        found.add(hasher.hash("key", bytes, keyStart, keyEnd), posting);
      } else if (found.misplacedCount++ === 0) {
        const key = Uint8Array.from(bytes.subarray(keyStart, keyEnd));
        found.misplaced = { offset, key, rightPartition };
      }
    }
    const id = settings.idWindowMs > 0 ? cursor.header(ID_NAME) : undefined;
    if (id) found.add(hasher.hash("id", id), postingOf(offset, batch.isInTransaction));
  }
  return cursor.isCorrupt ? undefined : found;
}
