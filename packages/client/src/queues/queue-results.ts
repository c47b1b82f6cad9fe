import { CodedError, messageOf } from "@stratalog/base";
import type { CompletedJob as WireJob } from "@stratalog/protocol";
import { wholeNumberFrom } from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { withOrigin } from "../core/public-result.ts";
import type { Serde } from "../core/serdes/serde.ts";
import { readCall } from "../admin/admin-options.ts";
import type { AdminCallOptions } from "../admin/admin-types.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isOutage, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import type { Scope } from "../runtime/scope.ts";
import { type LocatedQueue, locateQueue } from "./job-origin.ts";
import type { EndedJob, JobLocation } from "./job-status.ts";
import { jobError, notDone } from "./core/missing-result.ts";
import { callQueue, requiredPart } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";
import { returnedBy } from "./result-value.ts";

/** A job that is done, with the attempt that succeeded. */
export interface CompletedJob<Result = unknown> extends JobLocation {
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /** The name of the worker. */
  readonly worker: string;
  /** When the job was handed to the worker, in milliseconds since 1970. */
  readonly startedMs: number;
  /** When the worker reported its success, in milliseconds since 1970. */
  readonly finishedMs: number;
  /** What the handler returned. It is undefined if there is a `problem`. */
  readonly result: Result | undefined;
  /** Why the result is missing, for example because it was too large. */
  readonly problem: string | undefined;
}

/** Options of `queue.history`. */
export interface JobHistoryOptions extends AdminCallOptions {
  /** The most jobs to return. Default: 100. */
  readonly max?: number | undefined;
}

const HISTORY_JOBS = 100;
const PAGE_JOBS = 500;
const RESULT_OPTIONS = readCall("result");
const HISTORY_OPTIONS = readCall("history", {
  max: { kind: wholeNumberFrom(1, Number.MAX_SAFE_INTEGER) },
});

/** Reads the results of a queue. */
export class QueueResults {
  readonly #cluster: Cluster;
  readonly #name: QueueName;
  readonly #serde: Serde<unknown>;
  readonly #scope: Scope;
  /** Calls that begin together share one read of the settings. */
  #finding: Promise<LocatedQueue> | undefined;

  constructor(cluster: Cluster, scope: Scope, name: QueueName, serde: Serde<unknown>) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#name = name;
    this.#serde = serde;
  }

  /** Like a wait, this outlasts any outage. */
  async get(wait: (signal?: AbortSignal) => Promise<EndedJob>, options: AdminCallOptions) {
    const [cluster, scope] = [this.#cluster, this.#scope];
    const { signal } = takeOptions(RESULT_OPTIONS, options);
    scope.check(signal);
    this.#finding ??= this.#find(scope.signal).finally(() => (this.#finding = undefined));
    const { name: queue, topic, queueId } = await scope.race(this.#finding, signal);
    let ended = await wait(signal);
    for (;;) {
      if (ended.outcome !== "done") throw notDone(queue, ended);
      const { partition, offset } = ended;
      const request = { queue, topic, queueId, partition, offset: Number(offset) };
      const answer = await scope
        .race(callQueue(cluster, "getJobResult", request, signal), signal)
        .catch((error: unknown) => {
          if (!isOutage(error)) throw error;
        });
      if (answer?.isDone === true) {
        const result = answer.job?.result;
        if (result?.problem === "") return returnedBy(result, this.#serde);
        const why =
          result?.problem ?? "it has expired, it was erased, or keepResultsMs was not set yet";
        throw jobError("RESULT_NOT_AVAILABLE", queue, ended, `is done, but has no result: ${why}`);
      }
      await scope.sleep(OUTAGE_PAUSE_MS, signal);
      // The queue was reset, or has forgotten the outcome.
      if (answer !== undefined) ended = await wait(signal);
    }
  }

  async history(options: JobHistoryOptions): Promise<readonly CompletedJob[]> {
    const cluster = this.#cluster;
    const taken: JobHistoryOptions = takeOptions(HISTORY_OPTIONS, options);
    const { max = HISTORY_JOBS, signal } = taken;
    const located = await this.#find(signal);
    const { name: queue, topic } = located;
    const jobs: CompletedJob[] = [];
    let before: number | undefined;
    do {
      const request = { queue, topic, before, maxJobs: Math.min(PAGE_JOBS, max - jobs.length) };
      const page = await callQueue(cluster, "listJobResults", request, signal);
      for (const job of page.jobs) jobs.push(this.#completed(located, job));
      before = page.next;
    } while (before !== undefined && jobs.length < max);
    return jobs;
  }

  async #find(signal: AbortSignal | undefined): Promise<LocatedQueue> {
    const queue = await locateQueue(this.#cluster, this.#name, signal);
    if (queue.keepResultsMs !== undefined) return queue;
    const advice = "set keepResultsMs with createQueue or alterQueue";
    throw new CodedError("INVALID_REQUEST", `queue ${queue.name} keeps no results: ${advice}`);
  }

  #completed({ topic, origin }: LocatedQueue, job: WireJob): CompletedJob {
    const { partition, offset, attempt, worker, startedMs, finishedMs } = job;
    const address = `${partition}/${offset}`;
    const place = { address, topic, partition, offset: toPublicOffset(offset) };
    const completion = { ...place, attempt, worker, startedMs, finishedMs };
    const stored = requiredPart(job.result);
    try {
      const result = returnedBy(stored, this.#serde);
      return withOrigin({ ...completion, result, problem: stored.problem || undefined }, origin);
    } catch (error) {
      // One value in an old format must not hide the rest of the list.
      return withOrigin({ ...completion, result: undefined, problem: messageOf(error) }, origin);
    }
  }
}
