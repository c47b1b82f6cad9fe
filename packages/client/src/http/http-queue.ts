import { CodedError, present, SUBCODE } from "@stratalog/base";
import { aText, flag } from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { callRules, WITH_SIGNAL } from "./core/call-rules.ts";
import { pathSegment } from "./core/path-segment.ts";
import { notDone } from "../queues/core/missing-result.ts";
import { errorOf } from "./core/failure.ts";
import { storedJsonOf, withOffset } from "./core/http-record.ts";
import { TEXT_KEY } from "./read-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import type {
  HttpQueue,
  HttpAddedJob,
  HttpCallOptions,
  HttpCancelOutcome,
  HttpEndedJob,
  HttpJobStatus,
} from "./http-types.ts";
import { writeRecords } from "./write-records.ts";

/** One request of a wait. The gateway allows 25 s. */
const WAIT_MS = 20_000;
const QUEUE_OPTIONS = callRules("queue", { name: { kind: aText }, topic: { kind: aText } });
const LOOK_OPTIONS = callRules("a call about a job", WITH_SIGNAL);
const CANCEL_OPTIONS = callRules("cancel", { ...WITH_SIGNAL, abort: { kind: flag } });

interface JobAnswer extends Omit<HttpJobStatus, "offset"> {
  readonly offset: string;
  readonly result?: { readonly text?: string; readonly base64?: string };
  readonly resultError?: { readonly code: string; readonly message: string };
}

/** A queue, through a gateway. */
export function httpQueue<Value, Result>(
  gateway: GatewayConnection,
  queueOptions: { readonly name: string; readonly topic?: string | undefined },
): HttpQueue<Value, Result> {
  const { name, topic } = takeOptions(QUEUE_OPTIONS, queueOptions);
  const path = `/queues/${pathSegment("queue", name)}/jobs`;
  const route = { path: `${path}/batch`, query: { topic } };

  async function look(job: string, options?: HttpCallOptions, waitMs?: number) {
    const { signal } = takeOptions(LOOK_OPTIONS, options);
    const query = { topic, waitMs, format: "text" };
    const request = { path: `${path}/${pathSegment("job", job)}`, query, signal };
    const limitMs = waitMs === undefined ? gateway.timeoutMs : Infinity;
    return await gateway.call<JobAnswer>(request, "state", limitMs).catch((error: unknown) => {
      if (!isMissingJob(error)) throw error;
    });
  }

  /** The first request has a time limit, so that a wrong address is an error and no endless wait. */
  async function end(job: string, options?: HttpCallOptions) {
    let answer = await look(job, options);
    while (answer && answer.outcome === undefined) answer = await look(job, options, WAIT_MS);
    const ended: HttpEndedJob = { job, outcome: answer?.outcome ?? "not-found" };
    return { answer, ended: answer?.error ? { ...ended, error: answer.error } : ended };
  }

  return {
    async add(job, options) {
      const single = { ...route, call: "add" } as const;
      const [added] = await writeRecords<HttpAddedJob>(gateway, single, [job], options);
      return present(added, "a job has a result");
    },
    addBatch: (jobs, options) =>
      writeRecords(gateway, { ...route, call: "addBatch" }, jobs, options),
    async get(job, options) {
      const answer = await look(nameOf(job), options);
      if (answer === undefined) return undefined;
      const { result: _result, resultError: _error, ...status } = answer;
      return withOffset<HttpJobStatus>(status);
    },
    async cancel(job, options = {}) {
      const { abort, signal } = takeOptions(CANCEL_OPTIONS, options);
      const query = { topic, ...cancelQueryOf(job), abort };
      // A repeat could answer "not-found" for a job that it has cancelled, or hit a newer job.
      const write = { lines: [], hasIds: false, isBatch: false };
      const request = { path: `${path}/cancel`, query, write, signal };
      return (await gateway.call<{ outcome: HttpCancelOutcome }>(request, "outcome")).outcome;
    },
    wait: async (job, options) => (await end(nameOf(job), options)).ended,
    async result(job, options) {
      const { answer, ended } = await end(nameOf(job), options);
      const address = answer ? `${answer.partition}/${answer.offset}` : ended.job;
      if (answer?.outcome !== "done") throw notDone(name, { ...ended, address });
      const { result, resultError } = answer;
      if (resultError === undefined) return (result && storedJsonOf(result)) as Result;
      throw errorOf(resultError, { queue: name, address, outcome: ended.outcome });
    },
  };
}

function nameOf(job: string | { readonly job: string }): string {
  // `pathSegment` refuses what a program without types may pass.
  return typeof job === "string" ? job : job?.job;
}

function cancelQueryOf(job: unknown): { readonly job: string } | { readonly key: string } {
  const fields = (typeof job === "string" ? { job } : { ...(job as object) }) as {
    readonly job?: unknown;
    readonly key?: unknown;
  };
  // `cancel({ key, abort: true })` is easy to write, and must not leave the job running.
  const isNamed = !("abort" in fields);
  if (isNamed && typeof fields.job === "string") return { job: fields.job };
  if (isNamed && TEXT_KEY.accepts(fields.key) && Object.keys(fields).length === 1) {
    return { key: fields.key as string };
  }
  const message = "cancel: pass a job or { key }, and then the options, such as { abort: true }";
  throw new CodedError("INVALID_REQUEST", message);
}

function isMissingJob(error: unknown): boolean {
  return CodedError.is(error) && error.details["subcode"] === SUBCODE.jobNotFound;
}
