import { CodedError, type Timer } from "@stratalog/base";
import type { RunningCode } from "../../connection/await-close.ts";
import { errorChain } from "../../core/error-chain.ts";
import { isPromiseLike } from "../../core/serdes/json-form.ts";
import { jobErrorOf } from "../core/job-error.ts";
import { JOB_RELEASED, type Outcome } from "../core/settlement.ts";
import { WorkPace } from "../core/work-pace.ts";
import { deservesAnotherAttempt } from "../../handlers/core/retry-policy.ts";
import type { TelemetrySpan } from "../../ports/client-telemetry.ts";
import type { ClientEnvironment } from "../../ports/environment.ts";
import { isolateCalls } from "../../handlers/isolate-calls.ts";
import { type FunctionMark, markClosures } from "../../runtime/function-marks.ts";
import type { Scope } from "../../runtime/scope.ts";
import { Tracer } from "../../tracing/tracer.ts";
import { ErrorReports } from "./error-reports.ts";
import type { HeldJob } from "./held-job.ts";
import { Interruptions } from "./interruptions.ts";
import type { Job } from "./job.ts";
import { JobFetcher, type JobFetcherOptions } from "./job-fetcher.ts";
import type { JobExecutor } from "./job-executor.ts";
import { limitJob } from "./job-timeout.ts";
import { SuspectLine } from "./suspect-line.ts";
import type { JobContext, JobErrorHandler, JobHandler } from "./work-options.ts";

/** How handlers run. */
export interface SlotOptions {
  readonly handler: JobHandler<unknown, unknown>;
  readonly onError: JobErrorHandler<unknown, unknown> | undefined;
  readonly concurrency: number;
  readonly timeoutMs: number | undefined;
}

/** Handlers run back to back for this long. Then sockets and timers get a turn, for renewals. */
const SLICE_MS = 5;

/** Runs a handler for the jobs of a fetcher, `concurrency` at a time. */
export class HandlerSlots implements JobExecutor {
  readonly fetcher: JobFetcher;
  readonly suspects: SuspectLine;
  readonly errors: ErrorReports | undefined;
  readonly interruptions: Interruptions;
  readonly #queue: string;
  readonly #environment: ClientEnvironment;
  readonly #scope: Scope;
  readonly #options: SlotOptions;
  readonly #pace: WorkPace;
  readonly #tracer: Tracer | undefined;
  readonly #spans = new Map<HeldJob, TelemetrySpan>();
  readonly #call = isolateCalls(this.#callHandler.bind(this));
  readonly #mark: FunctionMark;
  /** With the timer of `timeoutMs`. */
  readonly #running = new Map<HeldJob, Timer | undefined>();
  /** Undefined until a handler begins in this turn. */
  #sliceEndMs: number | undefined;
  #idle: PromiseWithResolvers<void> | undefined;

  constructor(fetcherOptions: JobFetcherOptions, options: SlotOptions) {
    this.#environment = fetcherOptions.cluster.environment;
    this.#scope = fetcherOptions.cluster.scope;
    this.#options = options;
    this.#mark = markClosures(this.#call, this.#await);
    this.#tracer = Tracer.of(fetcherOptions.cluster);
    this.#pace = new WorkPace(options.concurrency);
    this.#queue = fetcherOptions.queue.name;
    this.suspects = new SuspectLine(fetcherOptions.cluster, {
      concurrency: () => this.concurrency,
      runningCount: () => this.#running.size,
      announce: (job) => this.fetcher.announce(job),
      run: (job) => this.#runSuspect(job),
      onChange: () => {
        this.fetcher.flushSoon();
        this.onJobs();
      },
    });
    this.errors =
      options.onError &&
      new ErrorReports(fetcherOptions.cluster, fetcherOptions.queue, isolateCalls(options.onError));
    this.interruptions = new Interruptions(fetcherOptions.cluster, fetcherOptions.queue);
    this.fetcher = new JobFetcher(fetcherOptions, this);
    void this.fetcher.ended.then(() => {
      for (const job of this.#running.keys()) this.#free(job);
      this.suspects.close();
    });
  }

  get concurrency(): number {
    return this.#pace.concurrency;
  }

  set concurrency(concurrency: number) {
    this.#pace.concurrency = concurrency;
    this.suspects.wake();
    this.fetcher.flushSoon();
    // No handler starts inside of the application's assignment.
    this.#environment.timers.endOfTurn(() => this.onJobs());
  }

  get running(): RunningCode {
    return { count: this.#running.size, mark: this.#mark };
  }

  get freeCount(): number {
    const { holdsOthers, reservedCount } = this.suspects;
    if (holdsOthers) return 0;
    return Math.max(0, this.concurrency - this.#running.size - reservedCount);
  }

  aheadCount(nowMs: number, jobBytes: number): number {
    return this.suspects.holdsOthers ? 0 : this.#pace.aheadCount(nowMs, jobBytes);
  }

  noteTake(tookMs: number): void {
    this.#pace.noteTake(tookMs);
  }

  onSurplus(): void {
    this.#pace.reset();
  }

  onJobs(): void {
    while (this.freeCount > 0) {
      const nowMs = this.#environment.clock.monotonicMs();
      if (this.#sliceEndMs !== undefined && nowMs >= this.#sliceEndMs) return;
      const job = this.fetcher.next(nowMs);
      if (job === undefined) return;
      this.#sliceEndMs ??= this.#beginSlice(nowMs);
      this.#run(job, nowMs);
    }
  }

  /** Resolves when no handler runs. */
  idle(): Promise<void> {
    if (this.#running.size === 0) return Promise.resolve();
    this.#idle ??= Promise.withResolvers<void>();
    return this.#idle.promise;
  }

  #beginSlice(nowMs: number): number {
    this.#environment.timers.endOfTurn(() => {
      this.#sliceEndMs = undefined;
      this.onJobs();
    });
    return nowMs + SLICE_MS;
  }

  async #runSuspect(job: HeldJob): Promise<void> {
    const { clock, logger } = this.#environment;
    const [queue, { partition }, { offset, attempt }] = [this.#queue, job.lock, job];
    // If the process ends now, this line names the job.
    logger.info(
      { queue, partition, offset, attempt },
      `job ${partition}/${offset} of queue ${queue} runs alone, because a worker died with it`,
    );
    const receipt = Promise.withResolvers<void>();
    job.onReceipt = () => receipt.resolve();
    job.isStarted = true;
    this.#run(job, clock.monotonicMs());
    while (this.#running.has(job)) await this.suspects.nextChange();
    // Until the leader has this outcome, it would blame this job for the next suspect's crash.
    await this.#scope.waitFor(Promise.race([receipt.promise, this.fetcher.ended]), job.lock.lockMs);
  }

  #run(job: HeldJob, startMs: number): void {
    const { timeoutMs } = this.#options;
    const { timers } = this.#environment;
    const { failures } = this.fetcher;
    const timer =
      timeoutMs === undefined
        ? undefined
        : limitJob(job, { timers, timeoutMs, failures }, () => this.#onTimeout(job));
    this.#running.set(job, timer);
    // Only jobs with a record reach the prefetch queue.
    const record = job.record as Job<unknown, unknown>;
    // An outcome on its way must not keep the batch, unless `onError` may still need the record.
    if (this.errors === undefined) job.record = undefined;
    let result: unknown;
    try {
      result = this.#call(job, record);
    } catch (error) {
      this.#fail(job, error, startMs);
      return;
    }
    if (!isPromiseLike(result)) {
      this.#finish(job, job.doneWith(result), startMs);
      return;
    }
    void this.#await(job, result, startMs);
  }

  readonly #await = async (job: HeldJob, result: PromiseLike<unknown>, startMs: number) => {
    let returned: unknown;
    try {
      returned = await result;
    } catch (error) {
      this.#fail(job, error, startMs);
      this.onJobs();
      return;
    }
    this.#finish(job, job.doneWith(returned), startMs);
    this.onJobs();
  };

  #callHandler(job: HeldJob, record: Job<unknown, unknown>): unknown {
    const { handler } = this.#options;
    const context = new HandlerContext(job);
    if (this.#tracer === undefined) return handler(record, context);
    const span = this.#tracer.startProcess(record, this.#queue, job.attempt);
    this.#spans.set(job, span);
    return span.run(() => handler(record, context));
  }

  /** A span fails if the handler threw, called `retry` or `fail`, or had its job taken away. */
  #endSpan(job: HeldJob, ofHandler: Outcome | undefined): void {
    const failed = [ofHandler, job.isSettled ? job.outcome : undefined].find(
      (outcome) => outcome?.action === "retry" || outcome?.action === "fail",
    );
    const error = failed ? (failed.error ?? "the attempt has failed") : job.abortReason;
    this.#spans.get(job)?.end({
      record: { partition: job.lock.partition, offset: job.offset },
      failure: error === undefined ? undefined : { error },
    });
    this.#spans.delete(job);
  }

  #fail(job: HeldJob, error: unknown, startMs: number): void {
    const { abortReason, isSettled } = job;
    const outcome = job.isCancelled ? JOB_RELEASED : this.#failureOf(job, error);
    this.#finish(job, outcome, startMs);
    // A handler that only passes on why its signal aborted has nothing to add to that warning.
    const isAborted = abortReason !== undefined && errorChain(error).includes(abortReason);
    if (isAborted || outcome.action === "release") return;
    const failed = job.outcome.action === "fail" ? "has failed permanently" : "has failed";
    const what = isSettled ? "was already settled when its handler threw" : failed;
    this.fetcher.failures.note(job, what, error);
  }

  #failureOf(job: HeldJob, error: unknown): Outcome {
    // A client that closes takes its producers from the handlers that are finishing.
    if (error instanceof CodedError && error.code === "CLOSED" && !this.fetcher.isRunning) {
      return this.interruptions.outcomeOf(job, error);
    }
    const action = deservesAnotherAttempt(error) ? "retry" : "fail";
    return { action, failure: jobErrorOf(error), error };
  }

  #onTimeout(job: HeldJob): void {
    this.#pace.reset();
    this.#free(job);
    this.onJobs();
  }

  #finish(job: HeldJob, outcome: Outcome, startMs: number): void {
    if (!this.#free(job, outcome)) return;
    const nowMs = this.#environment.clock.monotonicMs();
    this.#pace.noteFinished(nowMs - startMs, nowMs);
    // A handler whose signal aborted may have returned without doing its work. One that has only
    // blocked the event loop has done it, and the broker decides whether that came in time.
    const { mayHaveStopped, abortReason } = job;
    if (!job.isSettled) this.fetcher.locks.check(job.lock, nowMs);
    job.settle(
      mayHaveStopped
        ? { action: "retry", failure: jobErrorOf(abortReason), error: abortReason }
        : outcome,
    );
  }

  /** Returns false when the job's slot has been freed before. */
  #free(job: HeldJob, ofHandler?: Outcome): boolean {
    this.#running.get(job)?.cancel();
    if (!this.#running.delete(job)) return false;
    if (this.#tracer !== undefined) this.#endSpan(job, ofHandler);
    this.fetcher.flushSoon();
    this.suspects.wake();
    if (this.#running.size === 0) {
      this.#idle?.resolve();
      this.#idle = undefined;
    }
    return true;
  }
}

class HandlerContext implements JobContext {
  /** An own property survives a spread; a getter for each object would cost more than a job. */
  static readonly #signal: PropertyDescriptor = {
    enumerable: true,
    get(this: HandlerContext) {
      return this.#job.signal;
    },
  };

  readonly attempt: number;
  readonly token: number;
  declare readonly signal: AbortSignal;
  readonly #job: HeldJob;

  constructor(job: HeldJob) {
    this.attempt = job.attempt;
    this.token = job.token;
    this.#job = job;
    Object.defineProperty(this, "signal", HandlerContext.#signal);
  }
}
