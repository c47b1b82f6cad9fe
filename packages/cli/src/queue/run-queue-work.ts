import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { machineClock, machineTimers } from "@stratalog/base";
import type { Job, Queue, QueueSummary } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { useClient } from "../shared/client-command.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCount } from "../output/figures.ts";
import { AttemptLimits } from "./attempt-limits.ts";
import { type AttemptEnd, type AttemptPlan, attemptJob, type JobRunner } from "./job-attempt.ts";
import { requireKeptResults } from "./kept-results.ts";
import type { QueueNameOptions } from "./queue-options.ts";

/** What `strata queue work` was asked. */
interface WorkCommandLine {
  readonly name: string;
  readonly runner: JobRunner;
  readonly options: QueueWorkOptions;
}

const END_WORDS: Readonly<Record<AttemptEnd, string>> = {
  done: "done",
  retry: "failed",
  fail: "dead",
  release: "given back",
  abort: "aborted",
  lost: "not confirmed",
};

/** Options of `strata queue work`. */
export interface QueueWorkOptions extends QueueNameOptions {
  readonly concurrency: number;
  readonly timeout?: number;
  readonly drain: number;
  readonly lock?: number;
  readonly max?: number;
  readonly name?: string;
  readonly result?: boolean;
}

/** Runs `strata queue work` until `max` attempts or Ctrl-C; resolves to its exit code. */
export async function runQueueWork(request: WorkCommandLine, context: CliContext): Promise<number> {
  const { name, runner, options } = request;
  const { output, signal } = context;
  await useClient(options, async (client) => {
    const result = options.result === true ? runner.result : undefined;
    const queue: Queue = client.queue({ name, topic: options.topic, result });
    const settings = await queue.settings({ signal });
    if (options.result === true) requireKeptResults(settings);
    output.note(`Waiting for jobs of ${name}${settings.isPaused ? ", which is paused" : ""}.`);
    const worker = new JobWorker(queue, settings, request, context);
    await worker.run();
    output.note(worker.summary());
  });
  // Without --max, Ctrl-C is the regular end; with it, the command is incomplete.
  return signal.aborted && options.max !== undefined ? EXIT.interrupted : EXIT.ok;
}

/** Locks a job only when an attempt can start, and keeps its lock until that has ended. */
class JobWorker {
  readonly #queue: Queue;
  readonly #runner: JobRunner;
  readonly #options: QueueWorkOptions;
  readonly #signal: AbortSignal;
  readonly #plan: AttemptPlan;
  readonly #stop = new AbortController();
  readonly #counts = new Map<AttemptEnd, number>();
  #startedCount = 0;
  #runningCount = 0;
  /** Resolves when the next attempt ends, or a pause does. */
  #change: PromiseWithResolvers<void> | undefined;
  /** Present from the moment at which no further attempt may start. */
  #ending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(
    queue: Queue,
    settings: QueueSummary,
    { name, runner, options }: WorkCommandLine,
    context: CliContext,
  ) {
    const { output, signal, force } = context;
    const stop = this.#stop.signal;
    this.#queue = queue;
    this.#runner = runner;
    this.#options = options;
    this.#signal = signal;
    const { timeout: timeoutMs, result: hasResult = false } = options;
    const attemptLimits = new AttemptLimits(queue, settings);
    this.#plan = { queue: name, timeoutMs, hasResult, attemptLimits, output, stop, force };
    // Each running attempt listens to both.
    setMaxListeners(0, stop, force);
  }

  /** Resolves when it has ended, and no attempt runs. */
  async run(): Promise<void> {
    const forget = whenAborted(this.#signal, () => void this.#end(this.#options.drain));
    try {
      await this.#takeJobs();
    } finally {
      forget();
      await this.#end(0);
    }
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** How the attempts have ended. */
  summary(): string {
    const parts = [...this.#counts].map(([end, n]) => `${formatCount(n)} ${END_WORDS[end]}`);
    return parts.length === 0 ? "no job was run" : parts.join(", ");
  }

  async #takeJobs(): Promise<void> {
    const { max, lock: lockMs } = this.#options;
    const { name = `${hostname()}:${process.pid}` } = this.#options;
    for await (const job of this.#queue.jobs({ name, lockMs })) {
      if (this.#ending !== undefined) {
        // Closing the queue would count this job as started. The SDK logs a refusal.
        job.release().catch(() => {});
      } else if (this.#mayStart(job)) this.#start(attemptJob(job, this.#runner, this.#plan));
      else await job.release().catch(() => {});
      await (this.#startedCount === max ? this.#untilRunning(0) : this.#untilFree());
      // Leaving the loop ends the renewal of locks, so the attempts have to end first.
      if (this.#ending !== undefined || this.#startedCount === max)
        return await this.#untilRunning(0);
    }
  }

  /** The pace may have changed while the worker waited for this job. */
  #mayStart(job: Job): boolean {
    const { address, attempt } = job;
    const offered = { address, attempt, attempts: this.#plan.attemptLimits.lastKnown(job) };
    return this.#runner.pace?.accepts(offered, machineClock.monotonicMs()) ?? true;
  }

  /** The time until another attempt may start, or Infinity if one has to end first. */
  #waitMs(): number {
    if (this.#runningCount >= this.#options.concurrency) return Infinity;
    return this.#runner.pace?.waitMs(machineClock.monotonicMs()) ?? 0;
  }

  async #untilFree(): Promise<void> {
    while (this.#ending === undefined) {
      const waitMs = this.#waitMs();
      if (waitMs === 0) return;
      const timer =
        waitMs === Infinity ? undefined : machineTimers.after(waitMs, () => this.#wake());
      await (this.#change ??= Promise.withResolvers()).promise;
      timer?.cancel();
    }
  }

  #wake(): void {
    this.#change?.resolve();
    this.#change = undefined;
  }

  #start(attempt: Promise<AttemptEnd>): void {
    this.#startedCount++;
    this.#runningCount++;
    void attempt
      .then(
        (end) => void this.#counts.set(end, (this.#counts.get(end) ?? 0) + 1),
        (error: unknown) => {
          this.#failure ??= { error };
          void this.#end(this.#options.drain);
        },
      )
      .finally(() => {
        this.#runningCount--;
        this.#wake();
      });
  }

  /** Gives running attempts `drainMs`, ends them, and closes the queue. The first call counts. */
  #end(drainMs: number): Promise<void> {
    this.#ending ??= (async () => {
      const timer = machineTimers.after(drainMs, () => this.#stop.abort());
      await this.#untilRunning(0);
      timer.cancel();
      await this.#queue.close();
    })();
    this.#wake();
    return this.#ending;
  }

  async #untilRunning(countMax: number): Promise<void> {
    while (this.#runningCount > countMax) {
      this.#change ??= Promise.withResolvers();
      await this.#change.promise;
    }
  }
}
