import { CodedError, type Deferred, deferred, type ErrorCode, type Timer } from "@stratalog/base";
import { isPromiseLike } from "../../core/json-form.ts";
import { jobErrorOf } from "../../core/queue/job-error.ts";
import { JOB_DONE, JOB_RELEASED, type Outcome } from "../../core/queue/settlement.ts";
import { WorkPace } from "../../core/queue/work-pace.ts";
import { isRetriable } from "../../core/retry-policy.ts";
import type { ClientEnvironment } from "../../ports/environment.ts";
import type { HeldJob } from "./held-job.ts";
import type { Job } from "./job.ts";
import { JobSupply, type JobTaker, type SupplyOptions } from "./job-supply.ts";
import { limitJob } from "./job-timeout.ts";
import type { JobContext, JobHandler } from "./work-options.ts";

/** How handlers run. */
export interface SlotOptions {
  readonly handler: JobHandler<unknown, unknown>;
  readonly concurrency: number;
  readonly timeoutMs: number | undefined;
}

/** Handlers run back to back for this long. Then sockets and timers get a turn, for renewals. */
const SLICE_MS = 5;
/** These are final for the handler's own call, but say nothing against its job. */
const PASSING: readonly ErrorCode[] = ["ABORTED", "CLOSED", "LOCK_LOST", "QUEUE_FULL"];

/** Runs a handler for the jobs of a supply, `concurrency` at a time. */
export class HandlerSlots implements JobTaker {
  readonly supply: JobSupply;
  readonly #environment: ClientEnvironment;
  readonly #options: SlotOptions;
  readonly #pace: WorkPace;
  /** With the timer of `timeoutMs`. */
  readonly #running = new Map<HeldJob, Timer | undefined>();
  /** Undefined until a handler begins in this turn. */
  #sliceEndMs: number | undefined;
  #idle: Deferred<void> | undefined;

  constructor(supply: SupplyOptions, options: SlotOptions) {
    this.#environment = supply.cluster.environment;
    this.#options = options;
    this.#pace = new WorkPace(options.concurrency);
    this.supply = new JobSupply(supply, this);
    void this.supply.ended.then(() => {
      for (const job of this.#running.keys()) this.#free(job);
    });
  }

  get freeCount(): number {
    return this.#options.concurrency - this.#running.size;
  }

  aheadCount(nowMs: number, jobBytes: number): number {
    return this.#pace.aheadCount(nowMs, jobBytes);
  }

  onSurplus(): void {
    this.#pace.reset();
  }

  onJobs(): void {
    while (this.freeCount > 0) {
      const nowMs = this.#environment.clock.monotonicMs();
      if (this.#sliceEndMs !== undefined && nowMs >= this.#sliceEndMs) return;
      const job = this.supply.next(nowMs);
      if (job === undefined) return;
      this.#sliceEndMs ??= this.#beginSlice(nowMs);
      this.#run(job, nowMs);
    }
  }

  /** Resolves when no handler runs. */
  idle(): Promise<void> {
    if (this.#running.size === 0) return Promise.resolve();
    this.#idle ??= deferred<void>();
    return this.#idle.promise;
  }

  #beginSlice(nowMs: number): number {
    this.#environment.timers.endOfTurn(() => {
      this.#sliceEndMs = undefined;
      this.onJobs();
    });
    return nowMs + SLICE_MS;
  }

  #run(job: HeldJob, startMs: number): void {
    const { handler, timeoutMs } = this.#options;
    const { timers } = this.#environment;
    const timer =
      timeoutMs === undefined
        ? undefined
        : limitJob(job, { timers, timeoutMs }, () => this.#onTimeout(job));
    this.#running.set(job, timer);
    // Only jobs with a record reach the pile. An outcome on its way must not keep the batch.
    const record = job.record as Job<unknown, unknown>;
    job.record = undefined;
    let result: unknown;
    try {
      result = handler(record, new HandlerContext(job));
    } catch (error) {
      this.#finish(job, this.#failureOf(error), startMs);
      return;
    }
    if (!isPromiseLike(result)) {
      this.#finish(job, JOB_DONE, startMs);
      return;
    }
    const end = (outcome: Outcome): void => {
      this.#finish(job, outcome, startMs);
      this.onJobs();
    };
    Promise.resolve(result).then(
      () => end(JOB_DONE),
      (error: unknown) => end(this.#failureOf(error)),
    );
  }

  #failureOf(error: unknown): Outcome {
    const code = error instanceof CodedError ? error.code : undefined;
    // A client that closes takes its producers from the handlers that are finishing.
    if (code === "CLOSED" && !this.supply.isRunning) return JOB_RELEASED;
    const mayPass = isRetriable(error) || (code !== undefined && PASSING.includes(code));
    return { action: mayPass ? "retry" : "fail", failure: jobErrorOf(error) };
  }

  #onTimeout(job: HeldJob): void {
    this.#pace.reset();
    this.#free(job);
    this.onJobs();
  }

  #finish(job: HeldJob, outcome: Outcome, startMs: number): void {
    if (!this.#free(job)) return;
    const nowMs = this.#environment.clock.monotonicMs();
    this.#pace.noteFinished(nowMs - startMs, nowMs);
    // A handler whose signal aborted may have returned without doing its work. One that has only
    // blocked the event loop has done it, and the broker decides whether that came in time.
    const { mayHaveStopped, abortReason } = job;
    if (!job.isSettled) this.supply.locks.check(job.lock, nowMs);
    job.settle(mayHaveStopped ? { action: "retry", failure: jobErrorOf(abortReason) } : outcome);
  }

  /** Returns false when the job's slot has been freed before. */
  #free(job: HeldJob): boolean {
    this.#running.get(job)?.cancel();
    if (!this.#running.delete(job)) return false;
    this.supply.flushSoon();
    if (this.#running.size === 0) this.#idle?.resolve();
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
