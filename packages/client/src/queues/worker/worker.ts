import { CodedError } from "@stratalog/base";
import { takeOptions } from "../../core/options/option-check.ts";
import { drainTimeOf, MORE_TIME_ADVICE } from "../../runtime/core/close-times.ts";
import { publicResult } from "../../core/public-result.ts";
import { onAbort } from "../../runtime/abort-watch.ts";
import { awaitClose, type RunningCode } from "../../connection/await-close.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { abortedError } from "../../runtime/scope.ts";
import { type Closing, closeChecked, timeAfterDrain } from "../../connection/shutdown.ts";
import type { HandlerSlots } from "./handler-slots.ts";
import { CONCURRENCY_CHANGE, WORKER_PAUSE_OPTIONS } from "./work-options.ts";

/** Default timeout of `close`, beyond the time that handlers get. */
export const CLOSE_TIMEOUT_MS = 10_000;

interface WorkerOptions {
  readonly queue: string;
  readonly drainTimeoutMs: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/** The value of {@link Worker.status}. */
export interface WorkerStatus {
  /**
   * The first of these that applies:
   *
   * - "closed": the worker is closing or has closed, or an error has ended it.
   * - "connecting": it has not been able to get jobs yet.
   * - "disconnected": it was running, but now cannot get jobs from any broker, and is retrying.
   * - "paused": `pause` was called on this worker.
   * - "running": it can get the jobs of at least one partition.
   */
  readonly state: "connecting" | "running" | "paused" | "disconnected" | "closed";
  /**
   * The last error that affected the connection or ended the worker. It is cleared when the worker
   * runs again. A handler's errors do not appear here.
   */
  readonly error: Error | undefined;
}

/** Runs a handler for the jobs of a queue until it is closed. Created by {@link Queue.work}. */
export class Worker implements AsyncDisposable {
  /**
   * Resolves when the worker has closed. Rejects, and logs the error, if the worker cannot continue
   * because the queue was deleted or a permission was revoked.
   */
  readonly finished: Promise<void>;
  readonly #cluster: Cluster;
  readonly #slots: HandlerSlots;
  readonly #options: WorkerOptions;
  #closing: Closing | undefined;
  /** Present while the worker is paused. It resolves for the callers of `pause`. */
  #pause: PromiseWithResolvers<void> | undefined;
  /** The error of the state "closed". */
  #finalError: CodedError | undefined;

  /** @internal */
  constructor(cluster: Cluster, slots: HandlerSlots, options: WorkerOptions) {
    this.#cluster = cluster;
    this.#slots = slots;
    this.#options = options;
    const { signal } = options;
    const forget =
      signal && onAbort(signal, () => void this.#close(undefined, abortedError(signal)));
    this.finished = slots.fetcher.ended.then(async (error) => {
      forget?.();
      const hasFailed = error !== undefined && this.#closing === undefined;
      if (hasFailed) this.#finalError = error;
      await slots.errors?.close();
      if (hasFailed) throw error;
    });
    // The application need not await it.
    this.finished.catch(() => {});
  }

  /**
   * How many jobs are processed at a time. Assign an integer from 1 to 10,000 to change it;
   * anything else throws INVALID_CONFIG. Lowering it interrupts no running job.
   */
  get concurrency(): number {
    return this.#slots.concurrency;
  }

  set concurrency(concurrency: number) {
    this.#slots.concurrency = takeOptions(CONCURRENCY_CHANGE, { concurrency }).concurrency;
  }

  /** True from a call of `pause` until `resume`. It does not show whether the queue is paused. */
  get isPaused(): boolean {
    return this.#pause !== undefined;
  }

  /** The worker's state at this moment, for a readiness probe. Reading it calls no broker. */
  get status(): WorkerStatus {
    const { isRunning, links } = this.#slots.fetcher;
    if (!isRunning) return publicResult({ state: "closed", error: this.#finalError });
    const whenServed = this.isPaused ? "paused" : "running";
    const whenUnserved = links.wasServed ? "disconnected" : "connecting";
    return publicResult({
      state: links.isServed ? whenServed : whenUnserved,
      error: links.problem,
    });
  }

  /**
   * Starts no more jobs until `resume`. Jobs that have not started return to the queue immediately,
   * and running ones go on. Other workers are not affected.
   *
   * Resolves when the running handlers have ended and the brokers have confirmed their outcomes,
   * for which they get 10 seconds. It also resolves when the worker is resumed or closed. Inside a
   * handler, pass `wait: false`, or the handler would wait for itself.
   */
  async pause(options: { readonly wait?: boolean } = {}): Promise<void> {
    const { wait = true } = takeOptions(WORKER_PAUSE_OPTIONS, options);
    if (this.#pause === undefined) {
      this.#pause = Promise.withResolvers<void>();
      this.#slots.fetcher.setPaused(true);
      void this.#resolveWhenIdle(this.#pause);
    }
    if (wait) await this.#pause.promise;
  }

  /** Lets a paused worker take jobs again. A closed worker stays closed. */
  resume(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
    this.#slots.fetcher.setPaused(false);
  }

  /**
   * Stops the worker. Jobs that have not started return to the queue immediately.
   *
   * Running handlers get 25 seconds, or their `drainTimeoutMs`. After that, their signals abort and
   * their jobs return to the queue, with a warning. A returned job does not use up an attempt. A
   * job with `attempts: 1` becomes dead instead, unless its handler reacts with `job.release()`.
   * Every failure so far is passed to `onError`, and each of its calls gets up to 5 seconds.
   *
   * The brokers then get 10 seconds to confirm. With `timeoutMs`, the whole call takes at most
   * about that long, and handlers may use all but its last second.
   *
   * A handler that awaits this call does not wait for itself. The worker then closes when that job
   * is finished.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, (timeoutMs) =>
      awaitClose(this.#cluster, this, { closed: this.#close(timeoutMs).closed, timeoutMs }),
    );
  }

  /** @internal The handlers that a close waits for. */
  running(): readonly RunningCode[] {
    return [{ ...this.#slots.running, drainTimeoutMs: this.#options.drainTimeoutMs }];
  }

  /** @internal Resolves when the brokers have confirmed the outcomes so far. */
  storeDone(): Promise<void> {
    return this.#slots.fetcher.quiet();
  }

  /** @internal Begins to close, and resolves when no handler counts as running any more. */
  drain(timeoutMs: number | undefined): Promise<void> {
    return this.#close(timeoutMs).drained;
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #resolveWhenIdle(pause: PromiseWithResolvers<void>): Promise<void> {
    await this.#slots.idle();
    if (this.#pause !== pause) return;
    const quiet = Promise.race([this.#slots.fetcher.quiet(), pause.promise]);
    await this.#cluster.scope.waitFor(quiet, CLOSE_TIMEOUT_MS);
    pause.resolve();
  }

  /** A further close with a `timeoutMs` runs beside the first, and the earlier deadline counts. */
  #close(timeoutMs: number | undefined, aborted?: CodedError): Closing {
    if (this.#closing !== undefined && timeoutMs === undefined) return this.#closing;
    const drainMs = drainTimeOf(timeoutMs, this.#options.drainTimeoutMs);
    const leftMs = timeAfterDrain(this.#cluster, timeoutMs, CLOSE_TIMEOUT_MS);
    const { fetcher, errors, interruptions } = this.#slots;
    if (fetcher.isRunning) this.#finalError = fetcher.links.problem;
    fetcher.stop();
    const idle = Promise.all([
      this.#cluster.scope.waitFor(this.#slots.idle(), drainMs),
      interruptions.prepare(fetcher.locks.jobs(), timeoutMs ?? CLOSE_TIMEOUT_MS),
    ]).then(() => this.#interruptRunningJobs(drainMs, leftMs(), aborted));
    // `onError` may use the client's producers, which close once the worker has drained.
    const drained = idle.then(() => errors?.flush(leftMs() / 2));
    const closed = idle.then(async () => {
      await fetcher.close(leftMs());
      await errors?.close(leftMs());
    });
    this.#closing = { drained, closed };
    return this.#closing;
  }

  async #interruptRunningJobs(drainMs: number, leftMs: number, aborted?: CodedError) {
    const jobs = this.#slots.fetcher.locks.jobs();
    const count = jobs.length;
    if (count === 0) return;
    const reason = aborted ?? new CodedError("CLOSED", "the worker was closed");
    const consequence = await this.#slots.interruptions.interrupt(jobs, reason, leftMs);
    const { queue } = this.#options;
    this.#cluster.environment.logger.warn(
      { queue, count },
      `a worker of queue ${queue} closes, and gives back its running jobs (${count}) after ` +
        `${Math.round(drainMs)} ms, so ${consequence}. ${MORE_TIME_ADVICE}`,
    );
  }
}
