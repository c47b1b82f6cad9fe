import {
  type Contract,
  type Input,
  numberFromWire,
  recordToWire,
  type TakenJob,
  type TakeRequest,
  type WorkResponse,
} from "@stratalog/protocol";
import type { Call, QueueRef, Services } from "@stratalog/services";
import {
  MAX_JOBS,
  MAX_WAIT_MS,
  refusedToWire,
  settlementsFromWire,
  tokensFromWire,
} from "./job-messages.ts";
import {
  type MethodEnvironment,
  type OpenStream,
  type ServiceMethods,
  stream,
  unary,
} from "./method.ts";
import { WorkCall } from "./work-call.ts";

const MAX_BYTES = { name: "max_bytes", absent: 1024 * 1024, min: 1, max: 8 * 1024 * 1024 };
/** Reserve for committing the lock and sending the answer before the client's deadline. */
const DEADLINE_MARGIN_MS = 250;

type WorkMethods = Pick<
  ServiceMethods<Contract["QueueService"]>,
  "take" | "settle" | "renew" | "work"
>;

/** The methods of stratalog.v1.QueueService that workers call. */
export function workMethods(environment: MethodEnvironment): WorkMethods {
  const { work } = environment.services;
  const abortedOf = (queue: QueueRef, partition: number, tokens: readonly number[]) => {
    const asked = new Set(tokens);
    return (work.abortsOf(queue, partition)?.abortedJobs(queue.number) ?? [])
      .filter(({ token }) => asked.has(token))
      .map(({ token, offset }) => ({ partition, token, offset }));
  };
  return {
    work: stream((open: OpenStream<WorkResponse>) => new WorkCall(environment, open)),
    take: unary(async (request, call) => ({ jobs: await take(work, request, call) })),
    settle: unary(async ({ queue: name, topic, partition, ...request }, { principal }) => {
      const queue = work.resolve({ name, topic }, principal);
      const settlements = settlementsFromWire(request.settlements, 1);
      const refused = await work.settle(queue, partition, settlements, principal);
      const tokens = request.settlements.map(({ token }) => token);
      return { refused: refused.map(refusedToWire), aborted: abortedOf(queue, partition, tokens) };
    }),
    renew: unary(async ({ queue: name, topic, partition, tokens }, { principal }) => {
      const queue = work.resolve({ name, topic }, principal);
      const endedTokens = await work.renew(queue, partition, tokensFromWire(tokens, 1), principal);
      return { endedTokens, aborted: abortedOf(queue, partition, tokens) };
    }),
  };
}

async function take(
  work: Services["work"],
  request: TakeRequest,
  { principal, signal, timeoutMs }: Call,
): Promise<readonly Input<TakenJob>[]> {
  const queue = work.resolve({ name: request.queue, topic: request.topic }, principal);
  const leftMs = Math.max(0, timeoutMs - DEADLINE_MARGIN_MS);
  // A broker that leads nothing names a partition, whose failure says where to go instead.
  const leadsAny = work.layoutOf(queue, principal).partitions.length > 0;
  const wanted = {
    sources: [{ queue, partitions: leadsAny ? undefined : [0] }],
    worker: request.worker || "unnamed",
    maxJobs: numberFromWire(request.maxJobs, MAX_JOBS),
    maxBytes: numberFromWire(request.maxBytes, MAX_BYTES),
    isByteLimitStrict: true,
    maxWaitMs: Math.min(numberFromWire(request.maxWaitMs, MAX_WAIT_MS), leftMs),
    lockMs: request.lockMs || undefined,
    signal,
  };
  const { taken, failures } = await work.take(wanted, principal);
  if (taken.length === 0 && failures[0] !== undefined) throw failures[0].error;
  const jobs = await work.decode(taken, wanted.maxBytes);
  if (!signal.aborted) return jobs.map((job) => ({ ...job, record: recordToWire(job.record) }));
  work.release(taken);
  return [];
}
