import { type Clock, type Logger, sleep, type Time, type Timer } from "@stratalog/base";
import type { VerifyPace } from "@stratalog/key-index";
import type { RepairedRangeView, Scrub, ScrubPassView, ScrubView } from "@stratalog/services";
import { ScrubRun } from "./scrub-run.ts";
import { ScrubSchedule } from "./scrub-schedule.ts";
import type { StoredScrub } from "./scrub-state.ts";
import type { RangeRepairs, ScrubbedReplicas } from "./scrubbed-replica.ts";

/** How often the schedule is checked. So a broker that has just started catches up first. */
const CHECK_MS = 600_000;
const OPENING_POLL_MS = 200;
const REPAIRED_MAX = 100;

export interface ScrubConfig {
  /** Whether passes start, and continue after a restart, without a request. */
  readonly isEnabled: boolean;
  /** From the end of one pass to the start of the next. */
  readonly intervalMs: number;
  readonly bytesPerSecond: number;
}

export interface ScrubberOptions {
  readonly config: Omit<ScrubConfig, "bytesPerSecond">;
  readonly replicas: ScrubbedReplicas;
  readonly repairs: RangeRepairs;
  /** Already loaded. */
  readonly stored: StoredScrub;
  /** The budget of a run, which ends when `signal` aborts. */
  readonly openPace: (signal: AbortSignal) => VerifyPace;
  readonly wallClock: Clock;
  readonly time: Time;
  readonly logger: Logger;
}

/** Starts this broker's passes when they are due or requested, and keeps their results. */
export class Scrubber implements Scrub {
  readonly #options: ScrubberOptions;
  readonly #schedule: ScrubSchedule;
  readonly #stopping = new AbortController();
  #timer: Timer | undefined;
  #checksAtMs = 0;
  #run: ScrubRun | undefined;
  #working: Promise<void> | undefined;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#schedule = new ScrubSchedule(options.wallClock, options.config.intervalMs);
  }

  start(): void {
    const { config, stored, repairs } = this.#options;
    repairs.onRepaired((range) => this.#noteRepair(range));
    if (!config.isEnabled) {
      if (stored.state.running !== undefined) stored.change({ running: undefined });
      return;
    }
    this.#checkLater();
    if (stored.state.running !== undefined) this.startPass();
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#stopping.abort();
    await this.#working;
    await this.#options.stored.save();
  }

  /** Time since the last complete pass, or else since the first one began. */
  get ageMs(): number {
    return this.#schedule.ageMs(this.#options.stored.state.sinceMs);
  }

  get isOverdue(): boolean {
    const { config, stored } = this.#options;
    return config.isEnabled && this.#schedule.isOverdue(stored.state.sinceMs);
  }

  describe(): ScrubView {
    const { config, stored, repairs } = this.#options;
    const { running, lastPass, passCount, repaired } = stored.state;
    const { isEnabled } = config;
    return {
      isEnabled,
      runningPass: running && this.#progressOf(running.pass),
      lastPass,
      passCount,
      nextPassInMs: isEnabled && running === undefined ? this.#nextPassInMs() : undefined,
      isOverdue: this.isOverdue,
      repaired,
      damaged: repairs.status().damaged,
    };
  }

  startPass(): void {
    const { stored, wallClock, logger } = this.#options;
    if (this.#stopping.signal.aborted) return;
    if (stored.state.running === undefined) {
      const startedAtMs = wallClock.wallMs();
      const counts = { repairedRangeCount: 0, rebuiltIndexCount: 0, unverifiedReplicaCount: 0 };
      const pass = { startedAtMs, verifiedBytes: 0, totalBytes: 0, ...counts };
      if (stored.state.sinceMs === undefined) this.#schedule.notePass();
      const sinceMs = stored.state.sinceMs ?? startedAtMs;
      stored.change({ sinceMs, running: { pass, next: { group: 0, index: 0 } } });
      void stored.save();
      logger.info({}, "a scrub begins");
    }
    this.#working ??= this.#read();
  }

  #dueInMs(): number {
    const { lastPass, sinceMs } = this.#options.stored.state;
    return lastPass === undefined ? 0 : this.#schedule.dueInMs(sinceMs);
  }

  #nextPassInMs(): number {
    const checksInMs = this.#checksAtMs - this.#options.time.clock.monotonicMs();
    return Math.ceil(Math.max(this.#dueInMs(), checksInMs));
  }

  #checkLater(): void {
    const { config, stored, time } = this.#options;
    const delayMs = Math.min(CHECK_MS, config.intervalMs);
    this.#checksAtMs = time.clock.monotonicMs() + delayMs;
    this.#timer = time.timers.after(delayMs, () => {
      this.#checkLater();
      const isDue = stored.state.running !== undefined || this.#dueInMs() === 0;
      if (isDue) this.startPass();
    });
  }

  #progressOf(pass: ScrubPassView): ScrubPassView {
    const verifiedBytes = pass.verifiedBytes + (this.#run?.pendingBytes ?? 0);
    return { ...pass, verifiedBytes, totalBytes: Math.max(pass.totalBytes, verifiedBytes) };
  }

  async #read(): Promise<void> {
    const { replicas, stored, time, logger, openPace } = this.#options;
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#stopping.signal, ended.signal]);
    try {
      do await sleep(time.timers, OPENING_POLL_MS, signal);
      while (!replicas.isComplete());
      const pace = openPace(signal);
      this.#run = new ScrubRun({ replicas, stored, pace, clock: time.clock, signal, logger });
      await this.#run.continuePass();
      await this.#settle(signal);
      this.#endPass();
    } catch (error) {
      if (!signal.aborted) logger.error({ err: error }, "the scrub has failed");
    } finally {
      ended.abort();
      this.#run = undefined;
      this.#working = undefined;
      void stored.save();
    }
  }

  /** Waits for the repairs, so that the end of a pass tells what could not be repaired. */
  async #settle(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await new Promise<void>((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
      this.#options.repairs.settled().then(resolve, reject);
    });
  }

  #endPass(): void {
    const { stored, repairs, wallClock, logger } = this.#options;
    const { running, passCount } = stored.state;
    if (running === undefined) return;
    const endedAtMs = wallClock.wallMs();
    const lastPass = { ...running.pass, endedAtMs, totalBytes: running.pass.verifiedBytes };
    const damagedRangeCount = repairs.status().damaged.length;
    stored.change({
      passCount: passCount + 1,
      sinceMs: endedAtMs,
      lastPass,
      running: undefined,
    });
    this.#schedule.notePass();
    logger.info({ ...lastPass, damagedRangeCount }, "the scrub is complete");
  }

  #noteRepair(range: RepairedRangeView): void {
    const { stored } = this.#options;
    if (this.#stopping.signal.aborted) return;
    const { running, repaired } = stored.state;
    stored.change({ repaired: [...repaired, range].slice(-REPAIRED_MAX) });
    if (running !== undefined) {
      const pass = { ...running.pass, repairedRangeCount: running.pass.repairedRangeCount + 1 };
      stored.change({ running: { ...running, pass } });
    }
    void stored.save();
  }
}
