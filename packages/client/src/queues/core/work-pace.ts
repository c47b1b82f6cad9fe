import { RoundTrip } from "../../produce/core/round-trip.ts";

/** A worker takes ahead what its handlers finish in at least this time: one take under load. */
const AHEAD_MS_MIN = 25;
/** A distant worker allows for a second take, but its jobs should not wait longer than this. */
const RESERVE_MS_MAX = 100;
/**
 * Handlers that last longer than this many takes gain little from taking ahead, and an idle worker
 * could begin the job. Beyond `maxMs`, a job would be given back before a slot is free.
 */
const QUICK = { takes: 4, minMs: 15, maxMs: 150 };
const TAKE_SAMPLES = 4;
const AHEAD_JOBS_MAX = 5_000;
const AHEAD_BYTES_MAX = 32 * 1024 * 1024;
const WINDOW_MS_MIN = 250;

interface Window {
  count: number;
  busyMs: number;
}

/** Measures a worker's handlers, and says how many jobs it may lock beyond its free slots. */
export class WorkPace {
  concurrency: number;
  readonly #take = new RoundTrip(TAKE_SAMPLES);
  #current: Window = { count: 0, busyMs: 0 };
  #previous: Window = { count: 0, busyMs: 0 };
  #windowEndMs = 0;

  constructor(concurrency: number) {
    this.concurrency = concurrency;
  }

  /** Notes how long jobs took to arrive, without the time for which the queue was empty. */
  noteTake(tookMs: number): void {
    this.#take.note(tookMs);
  }

  noteFinished(durationMs: number, nowMs: number): void {
    this.#roll(nowMs);
    this.#current.count++;
    this.#current.busyMs += durationMs;
  }

  /** Forgets the measurements, because jobs that were taken ahead had to wait. */
  reset(): void {
    this.#current = { count: 0, busyMs: 0 };
    this.#previous = { count: 0, busyMs: 0 };
  }

  /** Never more than were finished lately, so that a few quick jobs lock no long queue. */
  aheadCount(nowMs: number, jobBytes: number): number {
    this.#roll(nowMs);
    const count = this.#current.count + this.#previous.count;
    const meanMs = (this.#current.busyMs + this.#previous.busyMs) / count;
    const quickMs = Math.min(QUICK.maxMs, Math.max(QUICK.minMs, QUICK.takes * this.#take.ms));
    if (count === 0 || meanMs > quickMs) return 0;
    const finishable = Math.max(1, (this.concurrency * this.#aheadMs) / meanMs);
    return Math.floor(Math.min(finishable, count / 2, AHEAD_JOBS_MAX, AHEAD_BYTES_MAX / jobBytes));
  }

  get #aheadMs(): number {
    const takeMs = this.#take.ms;
    return Math.max(AHEAD_MS_MIN, takeMs + Math.min(takeMs, RESERVE_MS_MAX));
  }

  #roll(nowMs: number): void {
    if (nowMs < this.#windowEndMs) return;
    const windowMs = Math.max(WINDOW_MS_MIN, 2 * this.#aheadMs);
    if (nowMs >= this.#windowEndMs + windowMs) this.reset();
    this.#previous = this.#current;
    this.#current = { count: 0, busyMs: 0 };
    this.#windowEndMs = nowMs + windowMs;
  }
}
