export { sequencedBatch } from "./sequenced-batch.ts";
