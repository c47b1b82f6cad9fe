import {
  baseOffsetOf,
  crc32c,
  decodeBatch,
  endOffsetOf,
  ERASE_HEADER,
  murmur2,
  recordCountOf,
  type RecordView,
} from "@stratalog/record-batch";
import { importError } from "./import-error.ts";

/** Options of `RecordComparison`. */
export interface ComparisonOptions {
  /** The partition, for messages. */
  readonly label: string;
  /** Whether the source may have removed records since they were copied. */
  readonly isCompacted: boolean;
  /** Whether the source's replicas remove a key's records, each in its time, after an erasure mark. */
  readonly hasErasure: boolean;
  /** How many more keys may be tracked in memory. All partitions share this object. */
  readonly keyBudget: { left: number };
  /** Tells whether two byte arrays are equal. */
  readonly isSame: (a: Uint8Array, b: Uint8Array) => boolean;
}

/** A record that only one side has. A later record of its key can explain that. */
interface Difference {
  readonly offset: number;
  readonly problem: string;
  /** Compaction needs any later record, and erasure needs a mark. */
  readonly cause: "compaction" | "erasure";
}

/** A batch is compared from here on, which skips its base offset, length and leader epoch. */
const CONTENT_POSITION = 16;
const START_OVER = "delete the topic here, and import it again";

/**
 * Compares a partition of the target with its source, range by range in offset order. Batches with
 * equal bytes are not decoded. The methods throw at the first difference.
 */
export class RecordComparison {
  /** How many of the source's records were found in the target. */
  verifiedCount = 0;
  /** How many records are only in the target, because the source has compacted or erased them. */
  surplusCount = 0;
  /** How many of the differences could not be tracked, because the key budget was used up. */
  untrackedCount = 0;
  readonly #options: ComparisonOptions;
  /** The differences that no later record has explained yet, by key hash. */
  readonly #unexplained = new Map<number, Difference>();
  #range = { fromOffset: 0, toOffset: 0 };
  /**
   * The source's remaining batches, and the remaining records of the current one. Both are
   * reversed.
   */
  #batches: Uint8Array[] = [];
  #records: RecordView[] = [];

  constructor(options: ComparisonOptions) {
    this.#options = options;
  }

  /** Begins a range with the source's batches. Records outside of it are ignored on both sides. */
  begin(fromOffset: number, toOffset: number, batches: readonly Uint8Array[]): void {
    this.#range = { fromOffset, toOffset };
    this.#batches = batches.toReversed();
    this.#records = [];
  }

  /** Compares the target's next batch with the source. */
  take(stored: Uint8Array): void {
    if (this.#isNextBatch(stored)) {
      this.#batches.pop();
      this.verifiedCount += recordCountOf(stored, 0);
      if (this.#unexplained.size > 0) for (const each of decodeBatch(stored)) this.#explainBy(each);
      return;
    }
    for (const record of this.#recordsOf(stored)) {
      this.#takeMissingBelow(record.offset);
      this.#explainBy(record);
      const expected = this.#nextUpTo(record.offset);
      if (expected === undefined) this.#takeSurplus(record);
      else if (this.#isSameRecord(expected, record)) this.verifiedCount++;
      else this.#fail(record.offset, "differs from the source's");
    }
  }

  /** Ends the range. */
  end(): void {
    this.#takeMissingBelow(this.#range.toOffset);
    this.#batches = [];
  }

  /** Ends the partition. Throws if a difference was never explained. */
  conclude(): void {
    const [first] = this.#unexplained.values();
    if (first !== undefined) this.#fail(first.offset, first.problem);
  }

  #isNextBatch(stored: Uint8Array): boolean {
    const next = this.#batches.at(-1);
    const baseOffset = baseOffsetOf(stored, 0);
    return (
      next !== undefined &&
      this.#records.length === 0 &&
      baseOffset === baseOffsetOf(next, 0) &&
      baseOffset >= this.#range.fromOffset &&
      endOffsetOf(stored, 0) <= this.#range.toOffset &&
      this.#options.isSame(stored.subarray(CONTENT_POSITION), next.subarray(CONTENT_POSITION))
    );
  }

  /** Removes and returns the source's next record, unless it lies above the offset. */
  #nextUpTo(offset: number): RecordView | undefined {
    while (this.#records.length === 0) {
      const batch = this.#batches.at(-1);
      if (batch === undefined || baseOffsetOf(batch, 0) > offset) return undefined;
      this.#batches.pop();
      this.#records = this.#recordsOf(batch).toReversed();
    }
    const next = this.#records.at(-1);
    return next !== undefined && next.offset <= offset ? this.#records.pop() : undefined;
  }

  #recordsOf(batch: Uint8Array): readonly RecordView[] {
    const { fromOffset, toOffset } = this.#range;
    return [...decodeBatch(batch)].filter(
      ({ offset }) => offset >= fromOffset && offset < toOffset,
    );
  }

  #takeSurplus(record: RecordView): void {
    const { offset, key, value } = record;
    this.surplusCount++;
    if (!this.#options.isCompacted) {
      this.#expectMark(record, "is not a committed record of the source");
    } else if (key !== null && value !== null) {
      // Without a later record, the source has removed the key's tombstone before it was copied.
      const problem = "has a key that the source has deleted since";
      this.#track(key, { offset, problem, cause: "compaction" });
    }
  }

  /** The copy may have been read from a replica that was further with an erasure than this one. */
  #takeMissingBelow(offset: number): void {
    for (let missing; (missing = this.#nextUpTo(offset - 1)) !== undefined;) {
      this.#expectMark(missing, "is missing here");
    }
  }

  #expectMark({ offset, key }: RecordView, problem: string): void {
    if (!this.#options.hasErasure || key === null) this.#fail(offset, problem);
    this.#track(key, { offset, problem, cause: "erasure" });
  }

  #track(key: Uint8Array, difference: Difference): void {
    const { keyBudget } = this.#options;
    const hash = hashOf(key);
    const earlier = this.#unexplained.get(hash);
    if (earlier !== undefined) {
      // A mark explains both, and any other record explains only compaction.
      if (earlier.cause === "compaction") this.#unexplained.set(hash, difference);
    } else if (keyBudget.left === 0) {
      this.untrackedCount++;
    } else {
      keyBudget.left--;
      this.#unexplained.set(hash, difference);
    }
  }

  #explainBy({ key, value, headers }: RecordView): void {
    if (key === null || this.#unexplained.size === 0) return;
    const hash = hashOf(key);
    const cause = this.#unexplained.get(hash)?.cause;
    if (cause === undefined) return;
    const isMark = value === null && headers.some((header) => header.key === ERASE_HEADER);
    if (cause === "erasure" && !isMark) return;
    this.#unexplained.delete(hash);
    this.#options.keyBudget.left++;
  }

  #isSameRecord(a: RecordView, b: RecordView): boolean {
    const isSame = (x: Uint8Array | null, y: Uint8Array | null): boolean =>
      x === null || y === null ? x === y : this.#options.isSame(x, y);
    return (
      a.timestampMs === b.timestampMs &&
      isSame(a.key, b.key) &&
      isSame(a.value, b.value) &&
      a.headers.length === b.headers.length &&
      a.headers.every(({ key, value }, at) => {
        const other = b.headers[at];
        return key === other?.key && isSame(value, other.value);
      })
    );
  }

  #fail(offset: number, problem: string): never {
    const record = `the record at offset ${offset} of ${this.#options.label}`;
    throw importError("CORRUPT_BATCH", `${record} ${problem}: ${START_OVER}`);
  }
}

/** Hashes a key to 53 bits, so that a long key takes no more memory to track than a short one. */
function hashOf(key: Uint8Array): number {
  return crc32c(key, 0, key.length) * 2 ** 21 + (murmur2(key) & (2 ** 21 - 1));
}
