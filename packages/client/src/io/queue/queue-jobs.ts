import { CodedError } from "@stratalog/base";
import type { JobPlace as WirePlace, QueuedJob as WireJob } from "@stratalog/protocol";
import type { ConsumerSerdes } from "../../core/consumed-record.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import { consumedRecordOf } from "../../core/queue/peeked-record.ts";
import type { AdminCallOptions } from "../admin/admin-types.ts";
import type { Cluster } from "../cluster.ts";
import { takeOptions } from "../take-options.ts";
import {
  type JobSelection,
  PEEK_OPTIONS,
  type PeekOptions,
  takeSelection,
  wireFilter,
  wirePlace,
} from "./job-filter.ts";
import {
  callQueue,
  countsOf,
  errorOf,
  findQueue,
  nameFields,
  readAllPartitions,
} from "./queue-calls.ts";
import type { JobPlace, JobState, QueueCounts, QueuedJob, QueueName } from "./queue-types.ts";

const PEEK_JOBS = 100;
const PAGE_JOBS = 1_000;

/** The calls of `Queue` that look at its jobs and change them from outside. */
export class QueueJobs<Key, Value> {
  readonly #cluster: Cluster;
  readonly #name: QueueName;
  readonly #serdes: ConsumerSerdes<Key, Value>;

  constructor(cluster: Cluster, name: QueueName, serdes: ConsumerSerdes<Key, Value>) {
    this.#cluster = cluster;
    this.#name = name;
    this.#serdes = serdes;
  }

  /** The jobs that are not done, by state. It includes every job whose `add` has resolved. */
  async counts({ signal }: AdminCallOptions = {}): Promise<QueueCounts> {
    const cluster = this.#cluster;
    const { counts } = await readAllPartitions(cluster, signal, () =>
      callQueue(cluster, "describeQueue", nameFields(this.#name), signal),
    );
    return countsOf(counts);
  }

  /** Lists jobs by partition and offset, with what each waits for. It locks none. */
  async peek(options: PeekOptions = {}): Promise<readonly QueuedJob<Key, Value>[]> {
    const cluster = this.#cluster;
    const taken = takeOptions(PEEK_OPTIONS, options, cluster.environment.logger);
    const { max = PEEK_JOBS, after, signal } = taken;
    const asked = { filter: wireFilter(taken), withoutRecords: taken.records === false };
    const last = after === undefined ? undefined : wirePlace(after);
    let start: WirePlace | undefined = last && { ...last, offset: last.offset + 1 };
    const { name: queue, topic } = await findQueue(cluster, this.#name, signal);
    const jobs: QueuedJob<Key, Value>[] = [];
    do {
      const maxJobs = Math.min(PAGE_JOBS, max - jobs.length);
      const request = { ...asked, queue, topic, maxJobs, start };
      const page = await readAllPartitions(cluster, signal, () =>
        callQueue(cluster, "peekJobs", request, signal),
      );
      for (const job of page.jobs) jobs.push(this.#jobOf(topic, job));
      start = page.next ?? undefined;
    } while (start !== undefined && jobs.length < max);
    return jobs;
  }

  /**
   * Makes dead jobs wait again, with all their attempts. It needs `max` or a filter, so that no
   * mistake revives a million.
   */
  revive(selection: JobSelection): Promise<{ readonly count: number }> {
    return this.#change("revive", selection ?? {});
  }

  /** Removes the jobs that fit, by default all. Jobs that workers hold stay. */
  purge(selection: JobSelection = {}): Promise<{ readonly count: number }> {
    return this.#change("purge", selection);
  }

  /** Removes one job. "locked": a worker holds it. "not-found": it is done, or there is none. */
  async cancel(
    job: JobPlace,
    { signal }: AdminCallOptions = {},
  ): Promise<"cancelled" | "locked" | "not-found"> {
    const request = { ...nameFields(this.#name), job: wirePlace(job) };
    const { outcome } = await callQueue(this.#cluster, "cancelJob", request, signal);
    return outcome as "cancelled" | "locked" | "not-found";
  }

  async #change(call: "revive" | "purge", given: JobSelection): Promise<{ count: number }> {
    const selection = takeSelection(call, given, this.#cluster.environment.logger);
    const { max, dryRun, signal } = selection;
    const request = {
      ...nameFields(this.#name),
      filter: wireFilter(selection),
      maxJobs: max === undefined ? undefined : Math.min(max, Number.MAX_SAFE_INTEGER),
      dryRun,
    };
    const { count, failures } = await callQueue(this.#cluster, `${call}Jobs`, request, signal);
    if (failures[0] === undefined) return { count };
    const cause = errorOf(failures[0]);
    const partitions = failures.map(({ partition }) => partition).join(", ");
    const message = `${call} has reached ${count} jobs, but not partition ${partitions}`;
    throw new CodedError(cause.code, `${message}: ${cause.message}`, {
      cause,
      details: { count },
      outcomeUnknown: dryRun !== true,
    });
  }

  #jobOf(topic: string, job: WireJob): QueuedJob<Key, Value> {
    const { partition, failure, lock, behindOffset, record } = job;
    const origin = { topic, partition, serdes: this.#serdes };
    return publicResult({
      partition,
      offset: toPublicOffset(job.offset),
      state: job.state as JobState,
      priority: job.priority,
      failedCount: job.failedCount,
      timeMs: job.timeMs,
      error: failure === null ? undefined : { code: failure.code, message: failure.message },
      lock: lock === null ? undefined : { ...lock },
      behindOffset: behindOffset === undefined ? undefined : toPublicOffset(behindOffset),
      record: record === null ? undefined : consumedRecordOf(origin, record),
    });
  }
}
