import { CodedError } from "@stratalog/base";
import { drainTimeOf } from "../../runtime/core/close-times.ts";
import type { FunctionMark } from "../../runtime/function-marks.ts";
import { jobErrorOf } from "../core/job-error.ts";
import { JOB_RELEASED } from "../core/settlement.ts";
import type { RunningCode } from "../../connection/await-close.ts";
import type { Cluster } from "../../connection/cluster.ts";
import type { HeldJob } from "./held-job.ts";
import { Interruptions } from "./interruptions.ts";
import type { Job } from "./job.ts";
import { JobFetcher, type JobFetcherOptions } from "./job-fetcher.ts";
import type { JobExecutor } from "./job-executor.ts";
import { limitJob } from "./job-timeout.ts";
import { CLOSE_TIMEOUT_MS } from "./worker.ts";

/** A loop that holds so many jobs has probably forgotten to settle them. */
const UNSETTLED_WARNED = 1_000;
/** How often a loop that has ended checks whether its last jobs are settled. */
const LINGER_MS = 50;
/** After its signal has aborted, a loop has this long to end by itself. */
const LEAVING_MS = 1_000;
/** A loop may just skip a job whose signal has aborted, so a cancelled one is held only this long. */
const CANCELLED_MS_MAX = 30_000;

/** Locks one job for each iteration of a `for await` loop, and none ahead. */
export class JobLoop implements JobExecutor {
  readonly fetcher: JobFetcher;
  readonly #cluster: Cluster;
  readonly #interruptions: Interruptions;
  readonly #queue: string;
  readonly #timeoutMs: number | undefined;
  /** Resolves when the application has left its loop. */
  readonly #left = Promise.withResolvers<void>();
  /** The function that contains the loop. Undefined if the program calls `next` itself. */
  readonly #mark: FunctionMark | undefined;
  /** Present from the start of a close until it no longer waits for the loop. */
  #draining: PromiseWithResolvers<void> | undefined;
  /** Jobs that the loop has got; settled ones are removed now and then. */
  #given: HeldJob[] = [];
  #nextJob: PromiseWithResolvers<HeldJob | undefined> | undefined;
  #isOver = false;
  #hasLeft = false;
  /** `next` has returned the end of the jobs, so the loop was not left by a `break` or a throw. */
  #isExhausted = false;
  #failure: CodedError | undefined;

  constructor(
    options: JobFetcherOptions,
    { timeoutMs, mark }: { timeoutMs: number | undefined; mark: FunctionMark | undefined },
  ) {
    this.#mark = mark;
    this.#cluster = options.cluster;
    this.#queue = options.queue.name;
    this.#timeoutMs = timeoutMs;
    this.#interruptions = new Interruptions(options.cluster, options.queue);
    this.fetcher = new JobFetcher(options, this);
    void this.fetcher.ended.then((error) => {
      if (!this.#isOver) this.#failure = error;
      this.#stop();
    });
  }

  get freeCount(): number {
    return this.#nextJob === undefined ? 0 : 1;
  }

  aheadCount(): number {
    return 0;
  }

  onSurplus(): void {}

  onCancelled(job: HeldJob): void {
    const { timers } = this.#cluster.environment;
    job.timer ??= timers.after(CANCELLED_MS_MAX, () => job.settle(JOB_RELEASED));
  }

  onJobs(): void {
    if (this.#nextJob === undefined) return;
    const job = this.fetcher.next(this.#cluster.environment.clock.monotonicMs());
    if (job === undefined) return;
    this.#nextJob.resolve(job);
    this.#nextJob = undefined;
  }

  /** The next job; undefined after `close`. Rejects with ABORTED when the signal aborts. */
  async next(signal: AbortSignal | undefined): Promise<Job<unknown, unknown> | undefined> {
    let job: HeldJob | undefined;
    if (!this.#isOver) {
      this.#nextJob = Promise.withResolvers();
      const { promise } = this.#nextJob;
      this.onJobs();
      this.fetcher.flushSoon();
      job = await this.#cluster.scope.race(promise, signal);
    }
    if (this.#failure !== undefined) throw this.#failure;
    if (job === undefined) this.#isExhausted = true;
    else this.#keep(job);
    return job?.record;
  }

  /**
   * The loop has ended. Its jobs can be settled until their locks run out, because a `break` may
   * come before `done`. They are not renewed, because a throw may have come instead. A loop that a
   * close has ended keeps its locks for the time that the close allows.
   */
  async leave(): Promise<void> {
    this.#left.resolve();
    this.#hasLeft = true;
    this.#stop();
    if (!this.#isExhausted) this.fetcher.stopRenewing();
    await this.#closeWhenSettled();
  }

  /**
   * Ends a waiting `next` once the loop's jobs are settled. A program that reads ahead may still be
   * working on them, and needs their locks.
   */
  async stopWhenSettled(): Promise<void> {
    await this.#allSettled();
    this.#stop();
  }

  /**
   * The loop's signal has aborted, and the application may never ask for another job. It may also
   * still be working on one, so locks are renewed until it leaves the loop.
   */
  async abort(error: CodedError): Promise<void> {
    this.fetcher.stop();
    await this.#cluster.scope.waitFor(this.#left.promise, LEAVING_MS);
    await this.#allSettled();
    if (this.#isOver) return;
    this.#failure = error;
    await this.#closeWhenSettled();
  }

  async #closeWhenSettled(): Promise<void> {
    await this.#allSettled();
    // A release would let a job that makes the loop throw come again without end.
    for (const job of this.#given)
      job.settle({ action: "retry", failure: jobErrorOf(job.abortReason) });
    await this.close();
  }

  /** Ends the loop. One that was running gets the time to finish its body and to settle its jobs. */
  async drain(timeoutMs: number | undefined): Promise<void> {
    if (!this.#isOver) {
      this.#draining = Promise.withResolvers();
      // Without a loop, nothing tells when the code after the last outcome has ended.
      const left = this.#mark === undefined ? Promise.resolve() : this.#left.promise;
      void left.then(() => this.#allSettled()).then(() => this.#endDrain());
    }
    this.#stop();
    await this.#cluster.scope.waitFor(this.#draining?.promise, drainTimeOf(timeoutMs));
    this.#endDrain();
  }

  running(): readonly RunningCode[] {
    const endIfDone = (): boolean => {
      if (!this.#hasOpenJobs) this.#endDrain();
      return this.#draining === undefined;
    };
    const isInBody = this.#draining !== undefined && !this.#hasLeft;
    return [{ count: isInBody ? 1 : 0, mark: this.#mark, endIfDone }];
  }

  storeDone(): Promise<void> {
    return this.fetcher.quiet();
  }

  #endDrain(): void {
    this.#draining?.resolve();
    this.#draining = undefined;
  }

  /** Ends the loop, and interrupts the jobs that have not been settled. */
  async close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#stop();
    const leftMs = this.#cluster.timeLeft(options.timeoutMs ?? CLOSE_TIMEOUT_MS);
    await this.#interruptions.prepare(this.fetcher.locks.jobs(), leftMs());
    await this.#interruptUnsettledJobs(leftMs());
    await this.fetcher.close(Math.max(0, leftMs()));
  }

  /** Resolves when every job of the loop is settled or has lost its lock. */
  async #allSettled(): Promise<void> {
    while (this.#hasOpenJobs) await this.#cluster.scope.waitFor(this.fetcher.ended, LINGER_MS);
  }

  get #hasOpenJobs(): boolean {
    return this.#given.some((job) => !job.isSettled && !job.lock.isLost);
  }

  async #interruptUnsettledJobs(leftMs: number): Promise<void> {
    const jobs = this.fetcher.locks.jobs();
    const count = jobs.length;
    if (count === 0) return;
    const reason = new CodedError("CLOSED", "the queue was closed");
    const consequence = await this.#interruptions.interrupt(jobs, reason, leftMs);
    this.#cluster.environment.logger.warn(
      { queue: this.#queue, count },
      `a loop over queue ${this.#queue} closes, and gives back its unsettled jobs (${count}), ` +
        `so ${consequence}. Settle every job, or pass a longer timeoutMs to close()`,
    );
  }

  #stop(): void {
    this.#isOver = true;
    this.fetcher.stop();
    this.#nextJob?.resolve(undefined);
    this.#nextJob = undefined;
  }

  #keep(job: HeldJob): void {
    const { timers, logger } = this.#cluster.environment;
    const timeoutMs = this.#timeoutMs;
    if (timeoutMs !== undefined)
      limitJob(job, { timers, timeoutMs, failures: this.fetcher.failures });
    this.#given = this.#given.filter(({ isSettled }) => !isSettled);
    if (this.#given.push(job) !== UNSETTLED_WARNED) return;
    const text = `a loop holds ${UNSETTLED_WARNED} jobs: call done, retry, fail or release on each`;
    logger.warn({ queue: this.#queue }, text);
  }
}
