import { CodedError } from "@stratalog/base";
import {
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  openBatch,
  type RecordView,
} from "@stratalog/record-batch";
import type { BatchRecoder } from "../ports/batch-recoder.ts";

type RecordsByOffset = ReadonlyMap<number, RecordView>;

/**
 * The records of jobs, in ascending batches. A batch is decoded when it is first needed, because
 * compressed batches can hold far more than fits in a response.
 */
export class JobBatches {
  readonly #recoder: BatchRecoder;
  readonly #batches: readonly Uint8Array[];
  readonly #decoded = new Map<Uint8Array, Promise<RecordsByOffset>>();

  constructor(recoder: BatchRecoder, batches: readonly Uint8Array[]) {
    this.#recoder = recoder;
    this.#batches = batches;
  }

  /** Rejects with a CodedError if the record's batch is unreadable. */
  async at(offset: number): Promise<RecordView | undefined> {
    const batch = this.#batchWith(offset);
    if (batch === undefined) return undefined;
    const decoding = this.#decoded.get(batch) ?? this.#decode(batch);
    this.#decoded.set(batch, decoding);
    return (await decoding).get(offset);
  }

  /** Like `at`, for listings: a job that is dead because it is unreadable must still be listed. */
  async readableAt(offset: number): Promise<RecordView | undefined> {
    try {
      return await this.at(offset);
    } catch (error) {
      if (CodedError.from(error).code === "THROTTLED") throw error;
      return undefined;
    }
  }

  #batchWith(offset: number): Uint8Array | undefined {
    for (let low = 0, high = this.#batches.length; low < high;) {
      const middle = (low + high) >> 1;
      const batch = this.#batches[middle] as Uint8Array;
      if (offset < baseOffsetOf(batch, 0)) high = middle;
      else if (offset >= endOffsetOf(batch, 0)) low = middle + 1;
      else return batch;
    }
    return undefined;
  }

  /** Compressed batches are opened outside of the event loop. */
  async #decode(batch: Uint8Array): Promise<RecordsByOffset> {
    const isPlain = compressionTypeOf(batch, 0) === "none";
    const opened = openBatch(isPlain ? batch : await this.#recoder.recode(batch, Infinity));
    if (!opened.ok) throw new CodedError(opened.code, opened.message);
    const { cursor } = opened;
    const records = new Map<number, RecordView>();
    while (cursor.next()) records.set(cursor.offset, cursor.view());
    if (!cursor.isCorrupt) return records;
    throw new CodedError("CORRUPT_BATCH", "the records of a job are malformed");
  }
}
