import { CodedError } from "@stratalog/base";
import {
  fromWireError,
  type JobCounts,
  type QueueDescription as WireQueue,
  type QueueFailure,
} from "@stratalog/protocol";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import type { AnyCall } from "../connection/any-call.ts";
import { awaitCreation } from "../connection/await-creation.ts";
import type { Cluster } from "../connection/cluster.ts";
import { retryUntil } from "../connection/retry-until.ts";
import type { Scope } from "../runtime/scope.ts";
import type { QueueCounts, QueueName } from "./queue-types.ts";

type Method = UnaryName<"QueueService">;
type PollOption = "signal" | "brokerId" | "maxWaitMs" | "attemptTimeoutMs";

/** The methods that may be sent again when a broker does not answer. */
const REPEATABLE: readonly Method[] = [
  "listQueues",
  "describeQueue",
  "peekJobs",
  "getJob",
  "waitJobs",
  "listSchedules",
  "setSchedule",
  "getJobResult",
  "listJobResults",
];
/** Brokers hear of a new queue with a delay. */
export const UNKNOWN_QUEUE_MS = 500;
/** A broker asks the leaders, and waits for a partition that is between two of them. */
const READ_TIMEOUT_MS = 5_000;

/** Calls any broker about a queue. */
export function callQueue<M extends Method>(
  cluster: Cluster,
  method: M,
  request: MethodRequest<"QueueService", M>,
  signal: AbortSignal | undefined,
): Promise<MethodResponse<"QueueService", M>> {
  return callQueueWith(cluster, method, request, { signal });
}

/** Like `callQueue`, with the options of a long poll. */
export async function callQueueWith<M extends Method>(
  cluster: Cluster,
  method: M,
  request: MethodRequest<"QueueService", M>,
  { signal, ...poll }: Pick<AnyCall<"QueueService", M>, PollOption>,
): Promise<MethodResponse<"QueueService", M>> {
  const isPlan = method === "cancelJobs" && Reflect.get(request, "dryRun") === true;
  const effect = REPEATABLE.includes(method) || isPlan ? "read" : "change";
  const call = { service: "QueueService", method, request, effect, signal, ...poll } as const;
  const limits = {
    backoff: LEADER_BACKOFF,
    leftMs: cluster.firstContact.timeLeft(UNKNOWN_QUEUE_MS),
    signal,
  };
  return await retryUntil(cluster, limits, async (attempt) => {
    // A broker that is cut off never hears of a new queue. A refresh moves on to the next broker.
    if (attempt > 1) await cluster.refresh([], signal);
    try {
      const value = await cluster.callAny({ attemptTimeoutMs: READ_TIMEOUT_MS, ...call });
      return { ok: true, value };
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.code === "QUEUE_NOT_FOUND") return { ok: false, error };
      throw error;
    }
  });
}

/** Repeats a read until every partition has answered, for at most the client's request timeout. */
export async function readAllPartitions<
  Answer extends { readonly failures: readonly QueueFailure[] },
>(cluster: Cluster, signal: AbortSignal | undefined, read: () => Promise<Answer>): Promise<Answer> {
  const limits = { backoff: LEADER_BACKOFF, leftMs: cluster.timeLeft(), signal };
  return await retryUntil(cluster, limits, async () => {
    const value = await read();
    if (value.failures[0] === undefined) return { ok: true, value };
    const error = errorOf(value.failures[0]);
    if (!error.retriable) throw error;
    return { ok: false, error };
  });
}

/** A queue's settings, without a call to its leaders. */
export async function findQueue(
  cluster: Cluster,
  name: QueueName,
  signal?: AbortSignal,
): Promise<WireQueue> {
  const request = { ...nameFields(name), settingsOnly: true };
  return requiredPart((await callQueue(cluster, "describeQueue", request, signal)).queue);
}

/** Repeats `find` while the client is starting up and the queue does not exist yet. */
export function awaitQueue<T>(
  cluster: Cluster,
  name: QueueName,
  limits: { readonly scope: Scope; readonly signal?: AbortSignal | undefined },
  find: () => Promise<T>,
): Promise<T> {
  const what = `queue ${nameFields(name).queue}`;
  const isMissing = ({ code }: CodedError): boolean => code === "QUEUE_NOT_FOUND";
  return awaitCreation(cluster, { what, isMissing, ...limits }, find);
}

/** The fields that name a queue in a request. */
export function nameFields(name: QueueName): { queue: string; topic: string | undefined } {
  const { name: queue, topic } = typeof name === "object" && name !== null ? name : { name };
  if (typeof queue === "string" && queue !== "") return { queue, topic };
  throw new CodedError("INVALID_REQUEST", "pass the name of a queue, or { name, topic }");
}

/** A part of an answer that brokers always send. */
export function requiredPart<Part>(part: Part | null): Part {
  if (part !== null) return part;
  throw new CodedError("INTERNAL", "a broker's response about a queue is incomplete");
}

/** Why a partition has not answered. */
export function errorOf({ error }: QueueFailure): CodedError {
  return fromWireError(requiredPart(error));
}

/** Counts as a plain object. */
export function countsOf(counts: JobCounts | null): QueueCounts {
  const { waiting, delayed, locked, retrying, dead, oldestMs } = requiredPart(counts);
  return { waiting, delayed, locked, retrying, dead, oldestMs };
}
