import { percentile } from "../../test/kit/observers/statistics.ts";

/** Times in ms, and what part of them was below a value. */
export class Latencies {
  #times: number[] = [];
  #isSorted = true;

  add(durationMs: number): void {
    this.#times.push(durationMs);
    this.#isSorted = false;
  }

  /** The time that a share of all stayed below. */
  at(share: number): number {
    if (!this.#isSorted) this.#times = this.#times.toSorted((a, b) => a - b);
    this.#isSorted = true;
    return percentile(this.#times, share);
  }
}
