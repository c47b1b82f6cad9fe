import { CodedError } from "@stratalog/base";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { ProduceBatch } from "../../core/produce-batch.ts";

/** The error of a batch that was not stored in time, with the last failure as its reason. */
export function overdueError(
  queue: PartitionQueue,
  batch: ProduceBatch,
  limitMs: number,
): CodedError {
  const { mayBeStored } = batch;
  const { topic, partition, lane } = queue;
  const lastError = lane.failureOf(batch);
  const why = lastError === undefined ? "" : `: ${lastError.message}`;
  const outcome = mayBeStored ? ". It may still have been stored" : "";
  // An earlier batch's unknown outcome is not that of a batch which only waited for it.
  const isRefused = !mayBeStored && lastError !== undefined && lastError.code !== "OUTCOME_UNKNOWN";
  const code = isRefused ? lastError.code : "REQUEST_TIMED_OUT";
  return new CodedError(
    code,
    `a batch for ${topic}/${partition} was not stored within ${limitMs} ms${why}${outcome}`,
    { cause: lastError, details: { topic, partition }, outcomeUnknown: mayBeStored },
  );
}
