import { CodedError, SUBCODE } from "@stratalog/base";
import type { PartitionQueue } from "./core/partition-queue.ts";
import { isInDoubt, type ProduceBatch } from "./core/produce-batch.ts";
import { isOverConnectionLimit } from "../connection/core/unreachable-error.ts";

/** An attempt that ends sooner without an answer does not show that the broker has admitted it. */
const REFUSAL_MS = 1_000;

/**
 * Why a batch got no answer. The earlier reason stays if the delivery timeout cuts the last attempt
 * short, so that a full disk is not reported as a silent broker. A limit on connections also stays
 * if the broker closes the next connection without a reason.
 */
export function unansweredReason(
  { queue, batch }: { readonly queue: PartitionQueue; readonly batch: ProduceBatch },
  error: CodedError,
  { nowMs, deliveryTimeoutMs }: { readonly nowMs: number; readonly deliveryTimeoutMs: number },
): CodedError {
  const { lastError, sentMs } = batch;
  if (lastError === undefined || error.code !== "REQUEST_TIMED_OUT") return error;
  const leftMs = (atMs: number): number => deliveryTimeoutMs - queue.ageMs(batch, atMs);
  const isCutShort = leftMs(nowMs) <= 0 && leftMs(sentMs) < REFUSAL_MS;
  const isTurnedAway = isOverConnectionLimit(lastError) && nowMs - sentMs < REFUSAL_MS;
  return isCutShort || isTurnedAway ? lastError.withOutcomeUnknown() : error;
}

/** The last failure that holds up the oldest batch of one of the queues. */
export function oldestBatchFailure(queues: Iterable<PartitionQueue>): CodedError | undefined {
  for (const { sequencer } of queues) {
    const [oldest] = sequencer.batches();
    const failure = oldest && sequencer.failureOf(oldest);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** The error of a batch that was not stored in time, with the last failure as its reason. */
export function overdueError(
  queue: PartitionQueue,
  batch: ProduceBatch,
  limitMs: number,
): CodedError {
  const mayBeStored = isInDoubt(batch);
  const { topic, partition, sequencer } = queue;
  const lastError = sequencer.failureOf(batch);
  const what = mayBeStored ? "was not acknowledged within" : "was not stored within";
  const why = lastError === undefined ? "" : `: ${lastError.message}`;
  const outcome = mayBeStored ? ". It may still have been stored" : "";
  // An earlier batch's unknown outcome is not that of a batch which only waited for it.
  const isRefused = !mayBeStored && lastError !== undefined && lastError.code !== "OUTCOME_UNKNOWN";
  const code = isRefused ? lastError.code : "REQUEST_TIMED_OUT";
  const limit = isOverConnectionLimit(lastError) && { subcode: SUBCODE.tooManyConnections };
  return new CodedError(
    code,
    `a batch for ${topic}/${partition} ${what} ${limitMs} ms${why}${outcome}`,
    { cause: lastError, details: { topic, partition, ...limit }, outcomeUnknown: mayBeStored },
  );
}
