import { CodedError } from "@stratalog/base";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { ProduceBatch } from "../../core/produce-batch.ts";

/** The error of a batch that was not stored in time, with the last failure as its reason. */
export function overdueError(
  queue: PartitionQueue,
  batch: ProduceBatch,
  limitMs: number,
): CodedError {
  const { lastError, mayBeStored } = batch;
  const { topic, partition } = queue;
  const why = lastError === undefined ? "" : `: ${lastError.message}`;
  const outcome = mayBeStored ? ". It may still have been stored" : "";
  const code = mayBeStored || lastError === undefined ? "REQUEST_TIMED_OUT" : lastError.code;
  return new CodedError(
    code,
    `a batch for ${topic}/${partition} was not stored within ${limitMs} ms${why}${outcome}`,
    { cause: lastError, details: { topic, partition }, outcomeUnknown: mayBeStored },
  );
}
