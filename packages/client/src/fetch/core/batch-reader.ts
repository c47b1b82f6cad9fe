import { CodedError } from "@stratalog/base";
import type { RecordCursor } from "@stratalog/record-batch";
import { ConsumedRecord, type RecordOrigin } from "../../core/consumed-record.ts";

/** The records of a cursor whose offsets are in [from, to), followed by those of `next`. */
export interface RecordRange {
  /** Undefined for offsets without records. */
  readonly cursor: RecordCursor | undefined;
  readonly from: number;
  readonly to: number;
  readonly next?: RecordRange | undefined;
}

/** Reads the records of a list of ranges, one by one. */
export class BatchReader<Key, Value> {
  readonly #origin: RecordOrigin<Key, Value>;
  #range: RecordRange | undefined;

  constructor(origin: RecordOrigin<Key, Value>, range: RecordRange | undefined) {
    this.#origin = origin;
    this.#range = range;
  }

  /** The next record; undefined at the end. Throws CORRUPT_BATCH when the bytes are damaged. */
  next(): ConsumedRecord<Key, Value> | undefined {
    for (let range = this.#range; range !== undefined; range = this.#range = range.next) {
      const { cursor } = range;
      if (cursor === undefined) continue;
      while (cursor.next() && cursor.offset < range.to) {
        if (cursor.offset >= range.from) return new ConsumedRecord(this.#origin, cursor);
      }
      if (cursor.isCorrupt) throw this.#damaged(Math.max(range.from, cursor.baseOffset));
    }
    return undefined;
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
