import type { Timer } from "@stratalog/base";
import type { Cluster } from "../../connection/cluster.ts";
import type { HeldJob } from "./held-job.ts";

/** What the line needs of its worker. */
export interface SuspectHost {
  concurrency(): number;
  /** Handlers that are running. */
  runningCount(): number;
  /** Tells the job's leader that it is about to run. Resolves with whether it still may. */
  announce(job: HeldJob): Promise<boolean>;
  /** Starts the handler. Resolves when it has ended, and the leader has the outcome. */
  run(job: HeldJob): Promise<void>;
  /** Ordinary jobs may have more slots, or fewer. */
  onChange(): void;
}

/** Ordinary jobs wait no longer than this for a series of suspects, and a suspect for them. */
const HOLD_MS = 30_000;

/** A crash ends all workers of a client, so their suspects run one at a time. */
const lastRuns = new WeakMap<Cluster, Promise<void>>();

/**
 * Runs suspects: jobs that were held by workers which died. They run one at a time, and each is
 * announced first, so that the broker blames a further crash on that job and spares the others.
 * Ordinary jobs stand back too, for a limited time, because one of them could be the next to crash.
 */
export class SuspectLine {
  readonly #cluster: Cluster;
  readonly #host: SuspectHost;
  /** Suspects that are waiting or running. */
  #count = 0;
  #isReservingSlot = false;
  /** Present while ordinary jobs stand back. */
  #holdTimer: Timer | undefined;
  #endedMs = Number.NEGATIVE_INFINITY;
  #change: PromiseWithResolvers<void> | undefined;

  constructor(cluster: Cluster, host: SuspectHost) {
    this.#cluster = cluster;
    this.#host = host;
  }

  /** Whether no ordinary job may begin. */
  get holdsOthers(): boolean {
    return this.#count > 0 && this.#holdTimer !== undefined;
  }

  /** Slots that ordinary jobs must leave free. */
  get reservedCount(): number {
    return this.#isReservingSlot ? 1 : 0;
  }

  add(job: HeldJob): void {
    if (job.isSettled) return;
    const { clock, timers } = this.#cluster.environment;
    if (this.#count++ === 0 && clock.monotonicMs() - this.#endedMs >= HOLD_MS) {
      this.#holdTimer = timers.after(HOLD_MS, () => {
        this.#endHold();
        this.#host.onChange();
      });
    }
    const before = lastRuns.get(this.#cluster) ?? Promise.resolve();
    lastRuns.set(
      this.#cluster,
      before.then(() => this.#runAlone(job)),
    );
  }

  /** Resolves at the next call of `wake`. */
  nextChange(): Promise<void> {
    return (this.#change ??= Promise.withResolvers<void>()).promise;
  }

  /** A slot has become free. */
  wake(): void {
    this.#change?.resolve();
    this.#change = undefined;
  }

  close(): void {
    this.#endHold();
  }

  #endHold(): void {
    this.#holdTimer?.cancel();
    this.#holdTimer = undefined;
    this.wake();
  }

  async #runAlone(job: HeldJob): Promise<void> {
    const host = this.#host;
    this.#isReservingSlot = true;
    while (!job.isSettled && host.runningCount() >= (this.holdsOthers ? 1 : host.concurrency())) {
      await this.nextChange();
    }
    const mayRun = !job.isSettled && (await host.announce(job));
    this.#isReservingSlot = false;
    // The worker may have been closed since the leader's answer.
    if (mayRun && !job.isSettled) await host.run(job);
    this.#count--;
    this.#endedMs = this.#cluster.environment.clock.monotonicMs();
    host.onChange();
  }
}
