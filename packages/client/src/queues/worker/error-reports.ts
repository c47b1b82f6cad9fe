import { type CodedError, RefusalLog } from "@stratalog/base";
import type { QueueDescription } from "@stratalog/protocol";
import { errorText } from "../../core/error-chain.ts";
import type { Cluster } from "../../connection/cluster.ts";
import type { HeldJob } from "./held-job.ts";
import type { Job } from "./job.ts";
import { LastAttempts } from "./last-attempts.ts";
import type { JobErrorHandler } from "./work-options.ts";

/** How long one round of reports waits for the brokers. */
const ANSWERS_MS_MAX = 2_000;
/** A call of `onError` that has run for this long no longer delays a close. */
const CALL_MS_MAX = 5_000;

interface Report {
  readonly record: Job<unknown, unknown>;
  readonly error: unknown;
  /** Resolves when the job's leader has answered its outcome. */
  readonly answered: Promise<void>;
  isRefused: boolean;
}

/**
 * Calls a worker's `onError` once for each failed attempt. A report first waits for the brokers, so
 * that the failure is stored and `isLast` is right. Reports share those requests in rounds.
 */
export class ErrorReports {
  readonly #cluster: Cluster;
  readonly #queue: string;
  readonly #onError: JobErrorHandler<unknown, unknown>;
  readonly #lastAttempts: LastAttempts;
  readonly #log: RefusalLog;
  readonly #waiting = new Map<HeldJob, Report>();
  /** The unfinished calls of `onError` with their start, oldest first. */
  readonly #calls = new Map<Promise<void>, number>();
  readonly #closed = Promise.withResolvers<void>();
  #rounds: Promise<void> | undefined;
  #stopRound: AbortController | undefined;

  constructor(
    cluster: Cluster,
    queue: QueueDescription,
    onError: JobErrorHandler<unknown, unknown>,
  ) {
    this.#cluster = cluster;
    this.#queue = queue.name;
    this.#onError = onError;
    this.#lastAttempts = new LastAttempts(cluster, queue);
    this.#log = new RefusalLog(cluster.environment.logger, cluster.environment.clock);
  }

  noteSettled(job: HeldJob): void {
    const { action, error } = job.outcome;
    if (action !== "retry" && action !== "fail") return;
    const isMissing = error === undefined && job.answer !== undefined;
    const given = isMissing
      ? new Error(`the handler called job.${action}() without an error`)
      : error;
    this.#add(job, given, false);
  }

  /** Notes that the leader has refused a job's outcome. Must come before the job's `onReceipt`. */
  noteRefused(job: HeldJob, explain: () => CodedError): void {
    const report = this.#waiting.get(job);
    if (report !== undefined) report.isRefused = true;
    // A job that was taken from a valid lock has been cancelled or deleted, and has not failed.
    const isLost =
      job.abortReason?.code === "LOCK_LOST" ||
      (job.abortReason === undefined && !job.lock.isValid(this.#now()));
    if (job.isStarted && isLost) this.#add(job, explain(), true);
  }

  /** Makes all waiting reports, and waits for their calls, within `timeoutMs`. */
  async flush(timeoutMs: number): Promise<void> {
    const leftMs = this.#cluster.timeLeft(timeoutMs);
    // Silent brokers must leave some of the time to `onError`.
    await this.#waitFor(this.#rounds, Math.min(timeoutMs / 2, ANSWERS_MS_MAX));
    for (const job of this.#waiting.keys()) this.#report(job);
    for (const [call, startMs] of this.#calls) {
      await this.#waitFor(call, Math.min(leftMs(), startMs + CALL_MS_MAX - this.#now()));
    }
  }

  /** The last flush. Of several closes, the earliest deadline counts. */
  async close(timeoutMs = ANSWERS_MS_MAX + CALL_MS_MAX): Promise<void> {
    await this.flush(timeoutMs);
    this.#stopRound?.abort();
    this.#closed.resolve();
  }

  #add(job: HeldJob, error: unknown, isRefused: boolean): void {
    // The report takes the record away, so a job cannot be reported twice.
    const { record, onReceipt } = job;
    if (record === undefined) return;
    job.record = undefined;
    const answered = Promise.withResolvers<void>();
    job.onReceipt = () => {
      onReceipt?.();
      answered.resolve();
    };
    this.#waiting.set(job, { record, error, answered: answered.promise, isRefused });
    this.#rounds ??= this.#runRounds();
  }

  async #runRounds(): Promise<void> {
    const { scope, environment } = this.#cluster;
    while (this.#waiting.size > 0) {
      await new Promise<void>((resolve) => environment.timers.endOfTurn(resolve));
      const jobs = [...this.#waiting.keys()];
      const stop = (this.#stopRound = new AbortController());
      const limit = this.#lastAttempts.readLimit(jobs, stop.signal);
      const reports = jobs.map((job) => this.#reportWhenKnown(job, limit, stop.signal));
      void Promise.allSettled(reports).then(() => stop.abort());
      await scope.sleep(ANSWERS_MS_MAX, stop.signal).catch(() => {
        // The round has ended early, or the client was closed.
      });
      stop.abort();
      for (const job of jobs) this.#report(job);
    }
    this.#rounds = undefined;
  }

  async #reportWhenKnown(job: HeldJob, limit: Promise<void>, signal: AbortSignal): Promise<void> {
    await Promise.allSettled([limit, this.#waiting.get(job)?.answered]);
    if (this.#waiting.get(job)?.isRefused === true) await this.#lastAttempts.readFate(job, signal);
    this.#report(job);
  }

  #report(job: HeldJob): void {
    const report = this.#waiting.get(job);
    if (report === undefined) return;
    this.#waiting.delete(job);
    const nowMs = this.#now();
    for (const [call, startMs] of this.#calls) {
      if (nowMs - startMs < CALL_MS_MAX) break;
      this.#calls.delete(call);
    }
    const call = this.#call(job, report);
    this.#calls.set(call, nowMs);
    void call.then(() => this.#calls.delete(call));
  }

  async #call(job: HeldJob, { error, record }: Report): Promise<void> {
    const onError = this.#onError;
    try {
      await onError(error, record, { isLast: this.#lastAttempts.isLast(job) });
    } catch (err) {
      const [queue, { partition }, { offset }] = [this.#queue, job.lock, job];
      const text = `onError threw for job ${partition}/${offset} of queue ${queue}: ${errorText(err)}`;
      this.#log.warn("onError", { queue, partition, offset, err }, text);
    }
  }

  async #waitFor(promise: Promise<void> | undefined, timeoutMs: number): Promise<void> {
    if (promise === undefined || timeoutMs <= 0) return;
    await this.#cluster.scope.waitFor(Promise.race([promise, this.#closed.promise]), timeoutMs);
  }

  #now(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
