import { CodedError } from "@stratalog/base";
import type { RecordCursor } from "@stratalog/record-batch";
import { ConsumedRecord, type RecordOrigin } from "../../core/consumed-record.ts";

/** The records of a cursor whose offsets are in [from, to), followed by those of `next`. */
export interface RecordRange {
  /** Undefined for offsets without records. */
  readonly cursor: RecordCursor | undefined;
  readonly from: number;
  readonly to: number;
  /** How many records it has, if that is known. */
  readonly count?: number;
  readonly next?: RecordRange | undefined;
}

/**
 * Reads the records of a list of ranges, one by one. Every reader of fetched records reads through
 * this class, which leaves a range only after it has delivered all of that range's records.
 */
export class BatchReader<Key, Value> {
  /** The offset of the last record that was delivered. */
  offset = -1;
  readonly #from: number;
  readonly #origin: RecordOrigin<Key, Value>;
  readonly #onDetached: ((readTo: number, readCount: number) => void) | undefined;
  #range: RecordRange | undefined;
  #readCount = 0;
  #countBeforeRange = 0;

  /** `onDetached` is called if the reader ends early, because a transfer has taken its bytes. */
  constructor(
    origin: RecordOrigin<Key, Value>,
    range: RecordRange | undefined,
    onDetached?: (readTo: number, readCount: number) => void,
  ) {
    this.#origin = origin;
    this.#range = range;
    this.#from = range?.from ?? 0;
    this.#onDetached = onDetached;
  }

  /**
   * The next record; undefined at the end. Throws CORRUPT_BATCH when the bytes are damaged. V8
   * inlines this method into the application's loop, so all rare work is in others.
   */
  next(): ConsumedRecord<Key, Value> | undefined {
    for (let range = this.#range; range !== undefined; range = this.#leave(range)) {
      const { cursor } = range;
      if (cursor === undefined) continue;
      while (cursor.next() && cursor.offset < range.to) {
        if (cursor.offset < range.from) continue;
        this.offset = cursor.offset;
        this.#readCount++;
        return new ConsumedRecord(this.#origin, cursor);
      }
    }
    return undefined;
  }

  /** Goes on to the next range, unless records of this one are missing. */
  #leave(range: RecordRange): RecordRange | undefined {
    const { cursor } = range;
    if (cursor === undefined || this.#isComplete(range, cursor)) {
      this.#countBeforeRange = this.#readCount;
      this.#range = range.next;
    } else if (cursor.isDetached && this.#onDetached !== undefined) {
      this.#onDetached(Math.max(this.#from, this.offset + 1), this.#readCount);
      this.#range = undefined;
    } else throw this.#damaged(Math.max(range.from, cursor.baseOffset));
    // The application may have collected the records in an array, where none may be lent.
    if (this.#range === undefined && this.#origin.lent === this) this.#origin.lent = undefined;
    return this.#range;
  }

  /** Whether every record of a range was delivered, now that its cursor has ended. */
  #isComplete({ count }: RecordRange, cursor: RecordCursor): boolean {
    if (count === undefined) return !cursor.isCorrupt;
    const hasAll = this.#readCount - this.#countBeforeRange >= count;
    return hasAll && (!cursor.isCorrupt || cursor.isDetached);
  }

  #damaged(offset: number): CodedError {
    const { topic, partition } = this.#origin;
    return new CodedError("CORRUPT_BATCH", `a batch of ${topic}/${partition} is damaged`, {
      details: { topic, partition, offset },
    });
  }
}

/** Copies of ranges that begin again at an offset, however far they have been read. */
export function rewoundTo(offset: number, first: RecordRange): RecordRange | undefined {
  const ranges: RecordRange[] = [];
  for (let range: RecordRange | undefined = first; range; range = range.next) ranges.push(range);
  return ranges.reduceRight<RecordRange | undefined>((next, { cursor, from, to }) => {
    const again = cursor?.fork();
    again?.rewind();
    return { cursor: again, from: Math.max(from, offset), to, next };
  }, undefined);
}
