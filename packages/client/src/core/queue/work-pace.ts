/** A worker takes ahead what its handlers finish in this time: about one take under load. */
const AHEAD_MS = 25;
/** Handlers that take longer gain little from it, and an idle worker could begin the job. */
const QUICK_MS_MAX = 15;
const AHEAD_JOBS_MAX = 5_000;
const AHEAD_BYTES_MAX = 32 * 1024 * 1024;
const WINDOW_MS = 250;

interface Window {
  count: number;
  busyMs: number;
}

/** Measures a worker's handlers, and says how many jobs it may lock beyond its free slots. */
export class WorkPace {
  readonly #concurrency: number;
  #current: Window = { count: 0, busyMs: 0 };
  #previous: Window = { count: 0, busyMs: 0 };
  #windowEndMs = 0;

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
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
    if (count === 0 || meanMs > QUICK_MS_MAX) return 0;
    const finishable = (this.#concurrency * AHEAD_MS) / meanMs;
    return Math.floor(Math.min(finishable, count / 2, AHEAD_JOBS_MAX, AHEAD_BYTES_MAX / jobBytes));
  }

  #roll(nowMs: number): void {
    if (nowMs < this.#windowEndMs) return;
    if (nowMs >= this.#windowEndMs + WINDOW_MS) this.reset();
    this.#previous = this.#current;
    this.#current = { count: 0, busyMs: 0 };
    this.#windowEndMs = nowMs + WINDOW_MS;
  }
}
