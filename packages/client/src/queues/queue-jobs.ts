import { CodedError } from "@stratalog/base";
import type { JobPlace as WirePlace, QueuedJob as WireJob } from "@stratalog/protocol";
import type { ConsumerSerdes } from "../core/consumed-record.ts";
import { isDryRun } from "../core/options/dry-run.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { refuseFurtherOptions } from "../core/options/call-options.ts";
import { originIn } from "../core/origin.ts";
import { isPerRecord } from "../core/serdes/per-record.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { withOrigin } from "../core/public-result.ts";
import type { JobProgress } from "./core/job-progress.ts";
import { consumedRecordOf } from "./peeked-record.ts";
import { checkKey, type Serializer } from "../core/serdes/serde.ts";
import { takeChange } from "../admin/admin-call.ts";
import { readCall } from "../admin/admin-options.ts";
import type { AdminCallOptions, AdminChangeOptions } from "../admin/admin-types.ts";
import type { Cluster } from "../connection/cluster.ts";
import { serializerFor } from "../produce/producer-record.ts";
import type { Scope } from "../runtime/scope.ts";
import { encodeFieldCopy } from "../produce/field-encoding.ts";
import {
  type JobSelection,
  PEEK_OPTIONS,
  type PeekOptions,
  takeSelection,
  wireFilter,
  wirePlace,
} from "./job-filter.ts";
import { type LocatedQueue, locateQueue } from "./job-origin.ts";
import {
  CANCEL_OPTIONS,
  type CancelJobOptions,
  type CheckedReference,
  checkReference,
  GET_OPTIONS,
  type GetJobOptions,
  type JobReference,
  topicOf,
  WAIT_OPTIONS,
} from "./job-reference.ts";
import { type EndedJob, type JobOutcome, type JobStatus, jobStatusOf } from "./job-status.ts";
import { OutcomePoll } from "./outcome-poll.ts";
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
const COUNTS_OPTIONS = readCall("counts");

/** The result of `queue.cancel`. */
type CancelOutcome = "cancelled" | "locked" | "not-found";

/** The methods of {@link Queue} for inspecting and managing jobs. */
export class QueueJobs<Key, Value, Null extends null = null, KeyInput = Key> {
  readonly #cluster: Cluster;
  readonly #name: QueueName;
  readonly #serdes: ConsumerSerdes<Key, Value>;
  readonly #keySerde: Serializer<Key> | undefined;
  /** Waits end when this closes. */
  readonly #scope: Scope;
  #finding: Promise<LocatedQueue> | undefined;

  /** Use {@link Stratalog.queue} instead of calling this. */
  constructor(
    cluster: Cluster,
    name: QueueName,
    serdes: ConsumerSerdes<Key, Value>,
    { keySerde, scope }: { keySerde?: Serializer<Key> | undefined; scope?: Scope } = {},
  ) {
    this.#cluster = cluster;
    this.#name = name;
    this.#serdes = serdes;
    this.#keySerde = keySerde;
    this.#scope = scope ?? cluster.scope;
  }

  /**
   * Counts the unfinished jobs in each state. The counts include every job whose `add` has
   * resolved.
   */
  async counts(options: AdminCallOptions = {}): Promise<QueueCounts> {
    const cluster = this.#cluster;
    const { signal } = takeOptions(COUNTS_OPTIONS, options);
    const { counts } = await readAllPartitions(cluster, signal, () =>
      callQueue(cluster, "describeQueue", nameFields(this.#name), signal),
    );
    return countsOf(counts);
  }

  /**
   * Lists unfinished jobs and their states without locking them, sorted by partition and offset.
   */
  async peek(options: PeekOptions = {}): Promise<readonly QueuedJob<Key, Value, Null>[]> {
    const cluster = this.#cluster;
    const taken = takeOptions(PEEK_OPTIONS, options);
    const { max = PEEK_JOBS, after, signal } = taken;
    const asked = { filter: wireFilter(taken), withoutRecords: taken.records === false };
    const last = after === undefined ? undefined : wirePlace(after);
    let start: WirePlace | undefined = last && { ...last, offset: last.offset + 1 };
    const named = { topic: after && topicOf(after), origin: after && originIn(after) };
    const located = await this.#queueOf(
      named,
      await locateQueue(cluster, this.#name, signal),
      signal,
    );
    const { name: queue, topic } = located;
    const jobs: QueuedJob<Key, Value, Null>[] = [];
    do {
      const maxJobs = Math.min(PAGE_JOBS, max - jobs.length);
      const request = { ...asked, queue, topic, maxJobs, start };
      const page = await readAllPartitions(cluster, signal, () =>
        callQueue(cluster, "peekJobs", request, signal),
      );
      for (const job of page.jobs) jobs.push(this.#jobOf(located, job));
      start = page.next ?? undefined;
    } while (start !== undefined && jobs.length < max);
    return jobs;
  }

  /**
   * Puts dead jobs back into the queue with a full set of attempts. You must pass `max` or a
   * filter, which protects you from reviving every dead job by mistake.
   */
  revive(selection: JobSelection): Promise<{ readonly count: number }>;
  revive(selection: JobSelection, further?: unknown): Promise<{ readonly count: number }> {
    return this.#change("revive", selection, further);
  }

  /**
   * Removes the matching jobs, or by default all jobs. Jobs that a worker holds are not removed.
   */
  purge(selection?: JobSelection): Promise<{ readonly count: number }>;
  purge(selection: JobSelection = {}, further?: unknown): Promise<{ readonly count: number }> {
    return this.#change("purge", selection, further);
  }

  /**
   * Looks up one job. Its state is "finished" once it has left the queue, and the result is
   * undefined if there never was such a job. By key, it finds only unfinished and dead jobs.
   */
  async get(
    job: JobReference<KeyInput>,
    options: GetJobOptions = {},
  ): Promise<JobStatus<Key, Value, Null> | undefined> {
    const cluster = this.#cluster;
    const { records, signal } = takeOptions(GET_OPTIONS, options);
    const reference = checkReference(job);
    const asked = {
      ...(await this.#targetOf(reference, signal)),
      withoutRecord: records === false,
    };
    const [{ job: found, ...answer }, located] = await this.#onTopicOf(reference, signal, (name) =>
      Promise.all([
        callQueue(cluster, "getJob", { ...name, ...asked }, signal),
        locateQueue(cluster, { name: name.queue, topic: name.topic }, signal, reference.origin),
      ]),
    );
    if (found === null) return undefined;
    const [{ topic }, maxAttempts] = [answer, found.attempts ?? 0];
    const outcome = (answer.outcome || "unknown") as JobOutcome;
    return jobStatusOf(this.#jobOf(located, found), { topic, maxAttempts, outcome });
  }

  /**
   * Waits until a job has ended, and resolves with its outcome, even if that is a failure. It works
   * in any process, also after the job's end, and outlasts broker failures. It has no timeout, so
   * pass a `signal`. Rejects with QUEUE_NOT_FOUND if the queue is deleted.
   */
  async wait(job: JobPlace | string, options: AdminCallOptions = {}): Promise<EndedJob> {
    const [cluster, scope] = [this.#cluster, this.#scope];
    const { signal } = takeOptions(WAIT_OPTIONS, options);
    const reference = checkReference(job);
    if (!("place" in reference)) {
      const message = "a key passes from job to job: wait for the result of add, or its address";
      throw new CodedError("INVALID_REQUEST", message);
    }
    scope.check(signal);
    this.#finding ??= locateQueue(cluster, this.#name, scope.signal).finally(
      () => (this.#finding = undefined),
    );
    const queue = await this.#queueOf(reference, await scope.race(this.#finding, signal), signal);
    const { partition, offset } = reference.place;
    // A broker would refuse the whole poll, which other callers share.
    if (offset >= Number.MAX_SAFE_INTEGER) {
      throw new CodedError("INVALID_REQUEST", `no job can have the offset ${offset}`);
    }
    const poll = OutcomePoll.of(cluster, queue, partition);
    const { outcome, failure } = await poll.wait(offset, (answer) => scope.race(answer, signal));
    const ended = {
      topic: queue.topic,
      partition,
      offset: toPublicOffset(offset),
      address: `${partition}/${offset}`,
      outcome: outcome as JobOutcome,
      error: failure === null ? undefined : { code: failure.code, message: failure.message },
    };
    return withOrigin(ended, queue.origin);
  }

  /**
   * With `abort: true`, also cancels a running job, and then resolves with "aborted". The job's
   * signal aborts, and the job never runs again. The call does not wait for its handler to return.
   */
  cancel(
    job: JobReference<KeyInput>,
    options: CancelJobOptions,
  ): Promise<CancelOutcome | "aborted">;
  /**
   * Removes one job. Resolves with "cancelled", with "locked" if a worker holds the job, or with
   * "not-found" if the job is done or does not exist. Rejects with INVALID_REQUEST if the job
   * belongs to another topic, or is from before its topic was restored or created again.
   */
  cancel(job: JobReference<KeyInput>, options?: AdminChangeOptions): Promise<CancelOutcome>;
  async cancel(
    job: JobReference<KeyInput>,
    given: Partial<CancelJobOptions> = {},
  ): Promise<string> {
    const cluster = this.#cluster;
    const reference = checkReference(job);
    // `cancel({ key, abort: true })` is easy to write, and must not leave the job running.
    const inline = takeOptions(CANCEL_OPTIONS, { abort: (job as Partial<CancelJobOptions>).abort });
    const { options, signal, isDryRun: dryRun } = takeChange(CANCEL_OPTIONS, given, job);
    const abort = options.abort ?? inline.abort ?? false;
    const target = await this.#targetOf(reference, signal);
    return await this.#onTopicOf(reference, signal, async (name) => {
      if (reference.origin !== undefined) {
        await locateQueue(
          cluster,
          { name: name.queue, topic: name.topic },
          signal,
          reference.origin,
        );
      }
      const request = { ...name, ...target };
      if (abort || target.job === undefined) {
        return (await callQueue(cluster, "cancelJobs", { ...request, abort, dryRun }, signal))
          .outcome;
      }
      if (dryRun) return await this.#planCancel(name, target.job, signal);
      return (await callQueue(cluster, "cancelJob", request, signal)).outcome;
    });
  }

  /** The queue that has a job: `found`, unless that is outdated. Throws if the job is foreign. */
  async #queueOf(
    { topic, origin }: Pick<CheckedReference, "topic" | "origin">,
    found: LocatedQueue,
    signal: AbortSignal | undefined,
  ): Promise<LocatedQueue> {
    refuseForeignJob(topic, found);
    if (origin === undefined || origin === found.origin) return found;
    return await locateQueue(this.#cluster, this.#name, signal, origin);
  }

  /** The fields that identify a job in a request. A key is written as `add` writes it. */
  async #targetOf(reference: CheckedReference, signal: AbortSignal | undefined) {
    if ("place" in reference) return { job: reference.place };
    let serde = this.#keySerde;
    checkKey(reference.key, serde);
    if (serde !== undefined && isPerRecord(serde)) {
      serde = serializerFor(serde, (await findQueue(this.#cluster, this.#name, signal)).topic, {});
    }
    const key = (await encodeFieldCopy(reference.key as Key, serde)) ?? undefined;
    return { key, partition: reference.partition };
  }

  /** The broker looks for the queue on the job's topic, so a call cannot reach another job. */
  async #onTopicOf<Result>(
    { topic }: CheckedReference,
    signal: AbortSignal | undefined,
    call: (name: ReturnType<typeof nameFields>) => Promise<Result>,
  ): Promise<Result> {
    const { queue, topic: ownTopic } = nameFields(this.#name);
    if (ownTopic) refuseForeignJob(topic, { name: queue, topic: ownTopic });
    const name = { queue, topic: topic ?? ownTopic };
    try {
      return await call(name);
    } catch (error) {
      if (name.topic !== ownTopic && CodedError.is(error) && error.code === "QUEUE_NOT_FOUND") {
        refuseForeignJob(topic, await findQueue(this.#cluster, this.#name, signal));
      }
      throw error;
    }
  }

  async #planCancel(
    name: ReturnType<typeof nameFields>,
    { partition, offset }: WirePlace,
    signal: AbortSignal | undefined,
  ): Promise<CancelOutcome> {
    const plan = { ...name, job: { partition, offset }, dryRun: true };
    return (await callQueue(this.#cluster, "cancelJobs", plan, signal)).outcome as CancelOutcome;
  }

  async #change(
    call: "revive" | "purge",
    given: JobSelection,
    further: unknown,
  ): Promise<{ count: number }> {
    refuseFurtherOptions(call, further);
    const selection = takeSelection(call, given);
    const { max, signal } = selection;
    const dryRun = isDryRun(selection);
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
    const message = `${call} changed ${count} jobs, but failed in partition ${partitions}`;
    throw new CodedError(cause.code, `${message}: ${cause.message}`, {
      cause,
      details: { count },
      outcomeUnknown: !dryRun,
    });
  }

  #jobOf({ topic, origin }: LocatedQueue, job: WireJob): QueuedJob<Key, Value, Null> {
    const { partition, failure, lock, behindOffset, record } = job;
    const source = { topic, partition, serdes: this.#serdes };
    const fields: QueuedJob<Key, Value, Null> = {
      partition,
      offset: toPublicOffset(job.offset),
      state: job.state as JobState,
      priority: job.priority,
      failedCount: job.failedCount,
      ...(job.attempts !== undefined && { maxAttempts: job.attempts }),
      ...(job.backoffMs !== undefined && { backoffMs: job.backoffMs }),
      timeMs: job.timeMs,
      error: failure === null ? undefined : { code: failure.code, message: failure.message },
      lock: lock === null ? undefined : { ...lock },
      behindOffset: behindOffset === undefined ? undefined : toPublicOffset(behindOffset),
      ...(job.progress !== "" && { progress: JSON.parse(job.progress) as JobProgress }),
      ...(job.isAborted && { isAborted: true }),
      record: record === null ? undefined : consumedRecordOf(source, record),
    };
    return withOrigin(fields, origin);
  }
}

/** The same partition and offset name another job in another topic. */
function refuseForeignJob(
  topic: string | undefined,
  queue: { readonly name: string; readonly topic: string },
): void {
  if (topic === undefined || topic === queue.topic) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `the job is in topic ${topic}, but queue ${queue.name} has the jobs of topic ${queue.topic}: ` +
      "use the queue to which the job was added",
  );
}
