import { compressionTypeOf } from "../core/header.ts";
import { loadCodec } from "./codecs.ts";
import { type DenseBatches, denseBatches, type DenseRange } from "./dense-batches.ts";
import { recodeBatch } from "./recode-batch.ts";
import { inspectRecords, type RecordCheck, type RecordRules } from "./record-check.ts";

/** The tasks for which brokers decompress a client's batch. They run in a thread. */
export const batchTasks = {
  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    return recodeBatch(batch, plainBytesMax);
  },
  async makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
    await loadCodec(compressionTypeOf(batch, 0) ?? "none");
    return await denseBatches(batch, range);
  },
  async inspectRecords(batch: Uint8Array, rules: RecordRules): Promise<RecordCheck> {
    await loadCodec(compressionTypeOf(batch, 0) ?? "none");
    return inspectRecords(batch, rules);
  },
};
