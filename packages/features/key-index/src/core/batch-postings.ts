import { encodeUtf8 } from "@stratalog/base";
import {
  BareKeys,
  isErasureMark,
  MESSAGE_ID_HEADER,
  murmur2,
  partitionOfHash,
  type RecordCursor,
} from "@stratalog/record-batch";
import type { IndexSettings, MisplacedKey } from "./index-settings.ts";
import {
  HASH_WORDS,
  idUnderKey,
  type KeyHash,
  type KeyHasher,
  MARKS_HASH,
  NO_KEY_HASH,
  viewOf,
} from "./key-hash.ts";
import { offsetOfPosting, type Posting, postingOf } from "./posting.ts";
import { PostingList } from "./posting-list.ts";

const ID_NAME = encodeUtf8(MESSAGE_ID_HEADER);
/**
 * Caps the initial capacity, because a compacted or malformed batch may span far more offsets than
 * it has records.
 */
const FIRST_ROWS_MAX = 4_096;

/** A record of a batch that has a message id. */
export interface BatchMessage {
  readonly recordIndex: number;
  readonly id: KeyHash;
  readonly key: KeyHash;
}

/** The keys and message ids of one batch. Offsets are relative to the batch's base offset. */
export class BatchPostings extends PostingList {
  /** The first key that belongs in another partition. Such keys get no posting. */
  misplaced: MisplacedKey | undefined;
  misplacedCount = 0;
  hasErasureMark = false;
  /** Empty unless the rules ask for it. */
  readonly messages: BatchMessage[] = [];

  /** Makes it ready for another batch. */
  emptied(): this {
    this.count = 0;
    this.misplaced = undefined;
    this.misplacedCount = 0;
    this.hasErasureMark = false;
    this.messages.length = 0;
    return this;
  }
}

/** What a scan needs besides the records. */
export interface ScanRules {
  readonly settings: IndexSettings;
  readonly partition: number;
  readonly hasher: KeyHasher;
  /** Skips the check that each key belongs in this partition. */
  readonly skipsPartitionCheck?: boolean;
  readonly listsMessages?: boolean;
}

interface BatchInfo {
  readonly baseOffset: number;
  readonly span: number;
  readonly isInTransaction: boolean;
}

/** One scanner is shared by all scans, which is safe because they are synchronous. */
let bareKeys: BareKeys | undefined;
const ID_HASH: KeyHash = new Uint32Array(HASH_WORDS);

/**
 * Collects the postings of an uncompressed batch. Returns undefined if its records are malformed.
 */
export function scanPostings(
  batch: BatchInfo,
  cursor: RecordCursor,
  rules: ScanRules,
  reused?: BatchPostings,
): BatchPostings | undefined {
  bareKeys ??= new BareKeys();
  const count = bareKeys.scan(cursor.bytes);
  const capacity = count ?? Math.max(0, Math.min(batch.span, FIRST_ROWS_MAX));
  const found = reused?.emptied() ?? new BatchPostings(capacity);
  const scan = new BatchScan(batch, cursor.bytes, rules, found);
  const isWhole = count === undefined ? scan.takeAll(cursor) : scan.takeBare(bareKeys, count);
  return isWhole ? found : undefined;
}

class BatchScan {
  readonly found: BatchPostings;
  readonly #batch: BatchInfo;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #rules: ScanRules;

  constructor(batch: BatchInfo, bytes: Uint8Array, rules: ScanRules, found: BatchPostings) {
    this.#batch = batch;
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
    this.#rules = rules;
    this.found = found;
  }

  takeBare({ offsetDeltas, keyStarts, keyLengths, tombstones }: BareKeys, count: number): boolean {
    const { span } = this.#batch;
    const hasKeys = this.#rules.settings.keys !== "off";
    for (let record = 0, last = -1; record < count; record++) {
      const offset = offsetDeltas[record] as number;
      if (offset <= last || offset >= span) return false;
      last = offset;
      const keyStart = keyStarts[record] as number;
      const keyEnd = keyStart + (keyLengths[record] as number);
      if (!hasKeys || keyEnd < keyStart) continue;
      this.#takeKey(keyStart, keyEnd, postingOf(offset, tombstones[record] === 1));
    }
    return true;
  }

  takeAll(cursor: RecordCursor): boolean {
    const { baseOffset, span } = this.#batch;
    const { settings } = this.#rules;
    for (let last = -1; cursor.next();) {
      const { keyStart, keyLength } = cursor;
      const offset = cursor.offset - baseOffset;
      if (offset <= last || offset >= span) return false;
      last = offset;
      if (settings.keys !== "off" && keyLength >= 0) {
        this.#takeKey(keyStart, keyStart + keyLength, postingOf(offset, cursor.valueLength < 0));
        if (isErasureMark(cursor)) {
          this.found.add(MARKS_HASH, postingOf(offset, true));
          this.found.hasErasureMark = true;
        }
      }
      const id = settings.idWindowMs > 0 ? cursor.header(ID_NAME) : undefined;
      if (id) this.#takeId(id, cursor, offset);
    }
    return !cursor.isCorrupt;
  }

  #takeId(bytes: Uint8Array, { keyStart, keyLength }: RecordCursor, recordIndex: number): void {
    const { hasher, listsMessages } = this.#rules;
    const start = bytes.byteOffset - this.#bytes.byteOffset;
    const id = ID_HASH;
    id.set(hasher.hashPart("id", this.#view, start, start + bytes.length));
    const key =
      keyLength < 0
        ? NO_KEY_HASH
        : hasher.hashPart("key", this.#view, keyStart, keyStart + keyLength);
    const { found } = this;
    if (listsMessages) found.messages.push({ recordIndex, id: id.slice(), key: key.slice() });
    const posting = postingOf(recordIndex, this.#batch.isInTransaction);
    found.add(idUnderKey(id, key, id), posting);
  }

  #takeKey(start: number, end: number, posting: Posting): void {
    const { found } = this;
    const { settings, partition, hasher, skipsPartitionCheck } = this.#rules;
    const rightPartition =
      skipsPartitionCheck === true
        ? partition
        : partitionOfHash(murmur2(this.#bytes, start, end), settings.partitionCount);
    if (rightPartition === partition) {
      found.add(hasher.hashPart("key", this.#view, start, end), posting);
    } else if (found.misplacedCount++ === 0) {
      const key = Uint8Array.from(this.#bytes.subarray(start, end));
      found.misplaced = { offset: offsetOfPosting(posting), key, rightPartition };
    }
  }
}
