import type { Time, Timer } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";

/**
 * How a broker's producers fare, from best to worst.
 * - idle: no records arrive.
 * - busy: records arrive, and nothing holds them up.
 * - loop: the event loop is late.
 * - disk: syncs of the write-ahead log take much longer than usual.
 * - producers: producers have to wait, because the log store is behind.
 */
export const LOADS = ["idle", "busy", "loop", "disk", "producers"] as const;

export type Load = (typeof LOADS)[number];

/** Interval at which loads are measured, asked for and acted on. */
export const LOAD_INTERVAL_MS = 100;
/**
 * After this long without a record the broker is idle. After this long without a call of `load` the
 * measuring stops.
 */
const QUIET_MS = 1_000;
const LOOP_LATE_MS = 20;
const SLOW_SYNC_FACTOR = 3;
/** A sync below this duration never counts as slow, however fast syncs usually are. */
const SLOW_SYNC_MS_MIN = 1;
/** Weight of one interval in the usual sync time, a moving average over about half a minute. */
const USUAL_WEIGHT = 1 / 300;

type Stats = Pick<
  ReturnType<LogStore["stats"]>,
  "recordWrites" | "walSyncs" | "sumSyncMs" | "isOverloaded" | "isDiskFull"
>;

/** The worst of some loads. */
export function worstLoad(loads: readonly Load[]): Load {
  return LOADS.findLast((load) => loads.includes(load)) ?? "idle";
}

/**
 * Measures this broker's load, so that copies of replicas can slow down in favour of producers. It
 * measures only while `load` keeps being called.
 */
export class LoadWatch {
  readonly #time: Time;
  readonly #stats: () => Stats;
  #load: Load = "busy";
  #timer: Timer | undefined;
  #lastAskedMs = 0;
  #lastRecordMs = Number.NEGATIVE_INFINITY;
  #usualSyncMs = 0;

  constructor(time: Time, stats: () => Stats) {
    this.#time = time;
    this.#stats = stats;
  }

  /** The load of the last interval; "busy" until one has passed. */
  load(): Load {
    this.#lastAskedMs = this.#time.clock.monotonicMs();
    if (this.#timer === undefined) {
      const stats = this.#stats();
      this.#load = "busy";
      this.#usualSyncMs = stats.sumSyncMs / Math.max(1, stats.walSyncs);
      this.#measureFrom(stats);
    }
    return this.#load;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #measureFrom(before: Stats): void {
    const { clock, timers } = this.#time;
    const dueMs = clock.monotonicMs() + LOAD_INTERVAL_MS;
    this.#timer = timers.after(LOAD_INTERVAL_MS, () => {
      const nowMs = clock.monotonicMs();
      const stats = this.#stats();
      if (stats.recordWrites > before.recordWrites) this.#lastRecordMs = nowMs;
      const isIdle = nowMs - this.#lastRecordMs > QUIET_MS;
      // A full disk is no reason to slow down: moving a replica away may be what frees space.
      if (stats.isOverloaded && !stats.isDiskFull) this.#load = "producers";
      else if (isIdle) this.#load = "idle";
      else if (this.#judgeSyncs(before, stats) === "slow") this.#load = "disk";
      else this.#load = nowMs - dueMs > LOOP_LATE_MS ? "loop" : "busy";
      this.#timer = undefined;
      if (nowMs - this.#lastAskedMs < QUIET_MS) this.#measureFrom(stats);
    });
  }

  #judgeSyncs(before: Stats, after: Stats): "usual" | "slow" {
    const syncs = after.walSyncs - before.walSyncs;
    if (syncs === 0) return "usual";
    const syncMs = (after.sumSyncMs - before.sumSyncMs) / syncs;
    const slowMs = Math.max(SLOW_SYNC_MS_MIN, SLOW_SYNC_FACTOR * this.#usualSyncMs);
    this.#usualSyncMs += (syncMs - this.#usualSyncMs) * USUAL_WEIGHT;
    return syncMs > slowMs ? "slow" : "usual";
  }
}
