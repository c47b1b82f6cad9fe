export { type BatchBuilderOptions } from "../core/batch-builder.ts";
export { type ProducerFields } from "../core/batch-builder.ts";
export { baseTimestampOf } from "../core/header.ts";
export { readBatchHeader } from "../core/header.ts";
export { FOREIGN_BATCHES, type ForeignBatch } from "./foreign-batches.ts";
