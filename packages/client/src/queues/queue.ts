import { CodedError } from "@stratalog/base";
import type { Uninferred } from "../core/uninferred.ts";
import type { ConsumerSerdes } from "../core/consumed-record.ts";
import { signalOptions } from "../core/options/call-options.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { json, type Serde } from "../core/serdes/serde.ts";
import type { AdminCallOptions, AdminChangeOptions } from "../admin/admin-types.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import { abortedError, type Scope } from "../runtime/scope.ts";
import { awaitClose, type RunningCode } from "../connection/await-close.ts";
import { closeChecked, timeAfterDrain } from "../connection/shutdown.ts";
import { type FunctionMark, markOfCaller, watchLoop } from "../runtime/function-marks.ts";
import { interruptible } from "../runtime/interruptible.ts";
import { endLoop } from "../runtime/loop-end.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import {
  ADD_BATCH_OPTIONS,
  ADD_OPTIONS,
  type AddJobOptions,
  TRANSACTION_ADD_OPTIONS,
  waitOf,
} from "./add-options.ts";
import { HandlerSlots } from "./worker/handler-slots.ts";
import type { Job } from "./worker/job.ts";
import { JobLoop } from "./worker/job-loop.ts";
import { originOfJobs } from "./job-origin.ts";
import { hasDelay } from "./job-delays.ts";
import { JobSender } from "./job-sender.ts";
import type { AddedJob } from "./job-status.ts";
import type { JobFetcherOptions } from "./worker/job-fetcher.ts";
import type { JobTiming } from "./job-timing.ts";
import { type NewJob, recordOf } from "./new-job.ts";
import { QueueAdmin, summaryOf } from "./admin/queue-admin.ts";
import { awaitQueue, findQueue } from "./queue-calls.ts";
import { QueueJobs } from "./queue-jobs.ts";
import { QUEUE_PRODUCER_OPTIONS, type QueueOptions } from "./queue-options.ts";
import { type CompletedJob, type JobHistoryOptions, QueueResults } from "./queue-results.ts";
import type { JobPlace, QueueSummary } from "./queue-types.ts";
import { QueueSchedules } from "./schedules/queue-schedules.ts";
import type { NewSchedule, Schedule, ScheduleSummary } from "./schedules/schedule-types.ts";
import {
  JOBS_OPTIONS,
  type JobErrorHandler,
  type JobHandler,
  type JobsOptions,
  WORK_OPTIONS,
  type WorkOptions,
} from "./worker/work-options.ts";
import { CLOSE_TIMEOUT_MS, Worker } from "./worker/worker.ts";

/** The type that you can add to a queue. Without a serde, it is anything. */
type Written<Read> = [Read] extends [Uint8Array] ? unknown : Read;

/** `work` waits this long for a leader to accept the worker, which then goes on trying. */
const ACCEPT_MS = 2_000;
/** A name has at most 128 bytes. */
const CLIENT_ID_CHARACTERS = 40;
const SETTINGS_OPTIONS = signalOptions("settings");

/** Adds jobs to a queue, processes them and inspects them. Created by {@link Stratalog.queue}. */
export class Queue<
    Key = Uint8Array,
    Value = Uint8Array,
    Null extends null = null,
    ValueInput = Value,
    KeyInput = Key,
    Result = unknown,
    ResultInput = Uninferred<Result>,
  >
  extends QueueJobs<Key, Value, Null, KeyInput>
  implements AsyncIterable<Job<Key, Value, Null, ResultInput>>, AsyncDisposable
{
  /** The name of the queue. */
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #address: { readonly name: string; readonly topic: string | undefined };
  readonly #serdes: ConsumerSerdes<Key, Value>;
  readonly #sender: JobSender<unknown, unknown>;
  readonly #schedules: QueueSchedules;
  readonly #resultSerde: Serde<unknown> | undefined;
  readonly #results: QueueResults;
  readonly #executors = new Set<Worker | JobLoop>();
  /** `work` has resolved in this turn. */
  #hasNewWorker = false;
  /** The queue or its client is closing, so no worker or loop may start. */
  #isDraining = false;
  #closing: Promise<void> | undefined;

  /** @internal */
  constructor(cluster: Cluster, options: QueueOptions<Key, Value>) {
    const { name, topic, key, value } = options;
    const scope = cluster.scope.droppableChild("queue");
    super(cluster, { name, topic }, { key, value }, { keySerde: key, scope });
    const producer = takeOptions(QUEUE_PRODUCER_OPTIONS, options.producer);
    this.name = name;
    this.#cluster = cluster;
    this.#address = { name, topic };
    this.#serdes = { key, value };
    // `add` has the types of the serdes.
    const sending = { key, value, ...producer } as ProducerOptions;
    this.#sender = new JobSender(cluster, this.#address, sending);
    // The client closes only queues that are still in memory, and has to flush their jobs.
    this.#sender.producer.holder = this;
    this.#schedules = new QueueSchedules(cluster, this.#address, this.#sender);
    this.#scope = scope;
    this.#resultSerde = options.result;
    this.#results = new QueueResults(cluster, this.#scope, this.#address, options.result ?? json());
  }

  /** Resolves when this object has closed, for any reason. */
  get closed(): Promise<void> {
    return this.#sender.producer.scope.closed;
  }

  /**
   * Adds a job, and resolves once it is stored. You can pass the result to `get` and `cancel`.
   *
   * @example
   * ```ts
   * await queue.add({ value: order });
   *
   * // In a queue with deduplication, an id makes it safe to repeat the call after a failure.
   * await queue.add({ value: order, id: `reminder:${order.id}`, delayMs: 3_600_000 });
   * ```
   */
  add(
    job: NewJob<Written<KeyInput>, Written<ValueInput>>,
    options?: AddJobOptions,
  ): Promise<AddedJob> {
    try {
      this.#scope.check();
      const taken = takeOptions(ADD_OPTIONS, options);
      const record = recordOf(job, this.#cluster.time.nowMs(), taken);
      const wait = waitOf(taken);
      const sender = this.#sender;
      return sender.withTopic(
        (topic) => sender.producer.send({ topic, ...record }, wait) as Promise<AddedJob>,
        wait.signal,
        hasDelay(job, taken) ? [record] : [],
      );
    } catch (error) {
      return Promise.reject(CodedError.from(error));
    }
  }

  /**
   * Adds several jobs, and resolves once all are stored. If any job has an invalid option, none
   * is sent.
   *
   * The call is not atomic. If it fails after some jobs were sent, it rejects with a
   * {@link PartialBatchError} that has the outcome of each. To add all or none, use a transaction.
   */
  async addBatch(
    jobs: readonly NewJob<Written<KeyInput>, Written<ValueInput>>[],
    options: AddJobOptions = {},
  ): Promise<readonly AddedJob[]> {
    this.#scope.check();
    if (!Array.isArray(jobs)) throw new CodedError("INVALID_REQUEST", "pass a list of jobs");
    const nowMs = this.#cluster.time.nowMs();
    const taken = takeOptions(ADD_BATCH_OPTIONS, options);
    const records = jobs.map((job: NewJob) => recordOf(job, nowMs, taken));
    const wait = waitOf(taken);
    const sender = this.#sender;
    return await sender.withTopic(
      (topic) =>
        sender.producer.sendBatch({ topic, records }, wait) as Promise<readonly AddedJob[]>,
      wait.signal,
      records.filter((_record, at) => hasDelay(jobs[at] as JobTiming, taken)),
    );
  }

  /**
   * Waits until a job has ended, and resolves with what its handler returned. The queue needs
   * `keepResultsMs`. Rejects with JOB_FAILED if the job did not succeed, and with
   * RESULT_NOT_AVAILABLE if its result has expired or could not be kept.
   *
   * @example
   * ```ts
   * const job = await queue.add({ value: order });
   * // The timeout ends only the wait. The job can still run afterwards.
   * const receipt = await queue.result(job, { signal: AbortSignal.timeout(60_000) });
   * ```
   */
  result(job: JobPlace | string, options: AdminCallOptions = {}): Promise<Result> {
    return this.#results.get((signal) => this.wait(job, { signal }), options) as Promise<Result>;
  }

  /** Lists the jobs that were done within `keepResultsMs`, newest first, with their results. */
  history(options: JobHistoryOptions = {}): Promise<readonly CompletedJob<Result>[]> {
    return this.#results.history(options) as Promise<readonly CompletedJob<Result>[]>;
  }

  /** @internal The record that a transaction sends for a job. */
  async recordFor(
    job: NewJob<Written<KeyInput>, Written<ValueInput>>,
    options: JobTiming = {},
  ): Promise<ProducerRecord> {
    const taken = takeOptions(TRANSACTION_ADD_OPTIONS, options);
    const record = recordOf(job, this.#cluster.time.nowMs(), taken);
    return await this.#sender.serialized(record, hasDelay(job, taken));
  }

  /**
   * Creates or replaces a schedule, which adds a job at regular times. The cluster runs it, even
   * while your application is down. An unchanged definition changes nothing, so every instance of a
   * service can call this at start-up. A time is skipped while the previous job is unfinished.
   *
   * @example
   * ```ts
   * await log.queue({ name: "reports" }).schedule({
   *   name: "nightly",
   *   cron: "0 4 * * *",
   *   timeZone: "Europe/Berlin",
   *   value: { kind: "sales" },
   * });
   * ```
   */
  async schedule(
    schedule: NewSchedule<Written<KeyInput>, Written<ValueInput>>,
    options: AdminChangeOptions = {},
  ): Promise<ScheduleSummary> {
    this.#scope.check();
    return await this.#schedules.set(schedule, options);
  }

  /** Lists the queue's schedules by name, each with its next and last run. */
  schedules(options: AdminCallOptions = {}): Promise<readonly Schedule<Key, Value>[]> {
    return this.#schedules.list(this.#serdes, options);
  }

  /**
   * Deletes a schedule, and resolves with whether it existed. The jobs that it has already added
   * stay in the queue.
   */
  unschedule(name: string, options: AdminChangeOptions = {}): Promise<boolean> {
    return this.#schedules.delete(name, options);
  }

  /**
   * Starts a worker, which calls a handler for each job until the worker or this queue object is
   * closed. Unlike `consumer.run`, this resolves as soon as the worker has started. Await
   * `worker.finished` to wait until it stops.
   *
   * @example
   * ```ts
   * const worker = await queue.work({
   *   concurrency: 10,
   *   timeoutMs: 30_000,
   *   // A job can run more than once, so the handler must be idempotent. Throw to retry.
   *   handler: (job, { signal }) => bill(job.json<Order>(), { signal }),
   * });
   * await worker.finished;
   * ```
   */
  async work(options: WorkOptions<Key, Value, Null, ResultInput>): Promise<Worker> {
    const cluster = this.#cluster;
    const { logger, timers } = cluster.environment;
    const taken = takeOptions(WORK_OPTIONS, options);
    const { concurrency = 1, timeoutMs, drainTimeoutMs, signal } = taken;
    // The fetcher reads the jobs with this queue's serdes.
    const handler = taken.handler as JobHandler<unknown, unknown>;
    const onError = taken.onError as JobErrorHandler<unknown, unknown> | undefined;
    const fetcherOptions = await this.#fetcherOptions(taken);
    this.#scope.check(signal);
    if (this.#isDraining) throw this.#scope.closedError();
    const slots = new HandlerSlots(fetcherOptions, { handler, onError, concurrency, timeoutMs });
    const worker = new Worker(cluster, slots, { queue: this.name, drainTimeoutMs, signal });
    this.#keep(worker, Promise.allSettled([worker.finished]));
    await cluster.scope.waitFor(slots.fetcher.accepted, ACCEPT_MS);
    if (slots.fetcher.hasEnded) await worker.finished;
    worker.finished.catch((error: CodedError) => {
      const fields = { queue: this.name, code: error.code };
      logger.error(fields, `a worker of queue ${this.name} has stopped: ${error.message}`);
    });
    this.#hasNewWorker = true;
    timers.endOfTurn(() => (this.#hasNewWorker = false));
    return worker;
  }

  /**
   * Iterates over jobs, locking one for each iteration. You must settle each job yourself, in that
   * iteration or later. Locks are renewed for as long as the loop runs. The loop ends when this
   * queue object is closed.
   */
  jobs(options: JobsOptions = {}): AsyncGenerator<Job<Key, Value, Null, ResultInput>, void, void> {
    return this.#loop(options, undefined);
  }

  #loop(options: JobsOptions, given: FunctionMark | undefined) {
    let mark = given;
    const jobs = interruptible((left) => this.#jobs(options, left, () => mark));
    return watchLoop(jobs, (found) => (mark = found));
  }

  async *#jobs(
    options: JobsOptions,
    left: AbortSignal,
    mark: () => FunctionMark | undefined,
  ): AsyncGenerator<Job<Key, Value, Null, ResultInput>, void, void> {
    const taken = takeOptions(JOBS_OPTIONS, options);
    const { signal } = taken;
    this.#scope.check(signal);
    const fetcherOptions = await this.#fetcherOptions(taken).catch((error: unknown) => {
      endLoop(error, { isEndless: true, isClosed: this.#isDraining, signal });
    });
    if (fetcherOptions === undefined || this.#isDraining || left.aborted) return;
    const loop = new JobLoop(fetcherOptions, { timeoutMs: taken.timeoutMs, mark: mark() });
    this.#keep(loop, loop.fetcher.ended);
    const forget = signal && onAbort(signal, () => void loop.abort(abortedError(signal)));
    void loop.fetcher.ended.then(forget);
    const unwatch = onAbort(left, () => void loop.stopWhenSettled());
    try {
      for (let job = await loop.next(signal); job !== undefined; job = await loop.next(signal)) {
        yield job as Job<Key, Value, Null, ResultInput>;
      }
    } finally {
      unwatch();
      void loop.leave();
    }
  }

  /** The same as `jobs()` without options. */
  [Symbol.asyncIterator](): AsyncGenerator<Job<Key, Value, Null, ResultInput>, void, void> {
    return this.#loop({}, markOfCaller(Queue.prototype[Symbol.asyncIterator]));
  }

  /**
   * Returns the queue's topic and settings. It does not contact the partition leaders, and only
   * needs permission to add jobs.
   */
  async settings(options: AdminCallOptions = {}): Promise<QueueSummary> {
    const { signal } = takeOptions(SETTINGS_OPTIONS, options);
    return summaryOf(await findQueue(this.#cluster, this.#address, signal));
  }

  /** Stops the queue from delivering jobs to any worker, in any process. */
  async pause(options: AdminCallOptions = {}): Promise<void> {
    await new QueueAdmin(this.#cluster).pauseQueue(this.#address, options);
  }

  /** Lets the queue deliver jobs again. */
  async resume(options: AdminCallOptions = {}): Promise<void> {
    await new QueueAdmin(this.#cluster).resumeQueue(this.#address, options);
  }

  /**
   * Closes the workers and loops that this object started, and waits until the jobs that it added
   * are stored. Handlers and loop bodies get the same time as in {@link Worker.close}. The queue
   * itself continues to exist.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, (timeoutMs) => {
      // A further call can shorten the wait for handlers.
      if (this.#closing !== undefined && timeoutMs !== undefined) void this.drain(timeoutMs);
      this.#closing ??= this.#close(timeoutMs);
      return awaitClose(this.#cluster, this, { closed: this.#closing, timeoutMs });
    });
  }

  /** @internal The handlers and loops that a close waits for. */
  running(): readonly RunningCode[] {
    return [...this.#executors].flatMap((executor) => executor.running());
  }

  /** @internal Resolves when the brokers have the outcomes and the added jobs so far. */
  async storeDone(): Promise<void> {
    const outcomes = [...this.#executors].map((executor) => executor.storeDone());
    await Promise.all([...outcomes, this.#sender.producer.drain()]);
  }

  /** @internal Closes the workers and loops, while jobs can still be added. */
  async drain(timeoutMs: number | undefined): Promise<void> {
    this.#isDraining = true;
    await Promise.all([...this.#executors].map((executor) => executor.drain(timeoutMs)));
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    if (this.#hasNewWorker && !this.#isDraining) {
      const text =
        "a queue is disposed of right after work(), which resolves when the worker has started: " +
        "await worker.finished to keep it running";
      warnOnce(this.#cluster.environment.logger, { queue: this.name }, text);
    }
    return this.close();
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    const leftMs = timeAfterDrain(this.#cluster, timeoutMs, CLOSE_TIMEOUT_MS);
    await this.drain(timeoutMs);
    // Handlers that are finishing may still add jobs, so the producer closes last.
    await Promise.all([...this.#executors].map((each) => each.close({ timeoutMs: leftMs() })));
    this.#scope.close();
    await this.#sender.close(leftMs());
  }

  async #fetcherOptions({ name, lockMs, signal }: JobsOptions): Promise<JobFetcherOptions> {
    const cluster = this.#cluster;
    this.#scope.check(signal);
    const find = () => findQueue(cluster, this.#address, signal);
    const queue = await awaitQueue(cluster, this.#address, { scope: this.#scope, signal }, find);
    // The cache may know an earlier topic of that name.
    await cluster.refresh([queue.topic], signal);
    await cluster.topic(queue.topic, signal);
    const suffix = Math.floor(cluster.environment.random.fraction() * 36 ** 6).toString(36);
    const worker = name ?? `${cluster.options.clientId.slice(0, CLIENT_ID_CHARACTERS)}-${suffix}`;
    const resultSerde = this.#resultSerde ?? json();
    const jobOrigin = originOfJobs(cluster, queue);
    return { cluster, queue, jobOrigin, serdes: this.#serdes, resultSerde, worker, lockMs };
  }

  #keep(executor: Worker | JobLoop, ended: Promise<unknown>): void {
    this.#executors.add(executor);
    void ended.then(() => this.#executors.delete(executor));
  }
}
