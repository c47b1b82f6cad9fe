import { compressionTypeOf } from "../core/header.ts";
import { loadCodec } from "./codecs.ts";
import { type DenseBatches, denseBatches, type DenseRange } from "./dense-batches.ts";
import { checkKeys, type KeyCheck } from "./key-check.ts";
import { recodeBatch } from "./recode-batch.ts";

/** The tasks for which brokers decompress a client's batch. They run in a thread. */
export const batchTasks = {
  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    return recodeBatch(batch, plainBytesMax);
  },
  async makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
    await loadCodec(compressionTypeOf(batch, 0) ?? "none");
    return await denseBatches(batch, range);
  },
  async checkKeys(batch: Uint8Array): Promise<KeyCheck> {
    await loadCodec(compressionTypeOf(batch, 0) ?? "none");
    return checkKeys(batch);
  },
};
