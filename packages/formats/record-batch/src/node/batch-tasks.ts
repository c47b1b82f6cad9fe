import { type DenseBatches, denseBatches, type DenseRange } from "./dense-batches.ts";
import { recodeBatch } from "./recode-batch.ts";
import { inspectRecords, type RecordCheck, type RecordRules } from "./record-check.ts";

/** The tasks for which brokers decompress a client's batch. They run in a thread. */
export const batchTasks = {
  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    return Promise.try(recodeBatch, batch, plainBytesMax);
  },
  makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
    return denseBatches(batch, range);
  },
  inspectRecords(batch: Uint8Array, rules: RecordRules): Promise<RecordCheck> {
    return Promise.try(inspectRecords, batch, rules);
  },
};
