/** The period of peaks that must outlast a daily cycle of writes and retention. */
export const CYCLE_MS = 24 * 3_600_000;

/** The highest value of each key in this period and the one before. Older keys are forgotten. */
export class Peaks<Key> {
  readonly #periodMs: number;
  #current = new Map<Key, number>();
  #previous = new Map<Key, number>();
  #endMs = Number.NEGATIVE_INFINITY;

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  note(key: Key, value: number, nowMs: number): void {
    if (nowMs >= this.#endMs) {
      this.#previous = nowMs < this.#endMs + this.#periodMs ? this.#current : new Map();
      this.#current = new Map();
      this.#endMs = nowMs + this.#periodMs;
    }
    this.#current.set(key, Math.max(value, this.#current.get(key) ?? 0));
  }

  /** 0 for an unknown key. */
  of(key: Key): number {
    return Math.max(this.#current.get(key) ?? 0, this.#previous.get(key) ?? 0);
  }
}
