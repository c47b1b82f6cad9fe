import type { DenseBatches, DenseRange, RecordCheck, RecordRules } from "@stratalog/record-batch";

/**
 * Decompresses and rewrites batches outside of the event loop. The caller keeps the bytes of
 * `batch`. A call rejects with THROTTLED when there is no memory for it.
 */
export interface BatchRecoder {
  /**
   * The same batch in a codec that every reader knows: uncompressed, or in gzip when its records
   * have more than `plainBytesMax`.
   */
  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array>;
  /** The records of a sparse batch, in batches with a record at each offset. */
  makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches>;
  /** Finds the records that a topic refuses, and the newest time of all. */
  inspectRecords(batch: Uint8Array, rules: RecordRules): Promise<RecordCheck>;
}
