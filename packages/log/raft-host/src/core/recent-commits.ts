/** Samples per period, however often the commit index is noted. */
const SAMPLE_COUNT_MAX = 16;

/**
 * What a leader had committed one period ago. A replica is in sync when it has that much: a limit
 * as a percentage would allow gigabytes of lag in a long log, and a limit of zero would never be
 * met under steady load.
 *
 * Only changes are kept, so an idle group needs no samples.
 */
export class RecentCommits {
  readonly #periodMs: number;
  /** The commit index before the oldest sample. */
  #settledIndex: number;
  /** Oldest first. */
  readonly #samples: { readonly atMs: number; index: number }[] = [];

  /** `commitIndex` is that at the start of the leadership, and stands for all time before it. */
  constructor(commitIndex: number, periodMs: number) {
    this.#settledIndex = commitIndex;
    this.#periodMs = periodMs;
  }

  /** Notes the commit index, and returns what it was one period ago. */
  note(commitIndex: number, nowMs: number): number {
    const samples = this.#samples;
    while (samples[0] !== undefined && nowMs - samples[0].atMs >= this.#periodMs) {
      this.#settledIndex = samples[0].index;
      samples.shift();
    }
    const last = samples.at(-1);
    if (last !== undefined && nowMs - last.atMs < this.#periodMs / SAMPLE_COUNT_MAX) {
      last.index = commitIndex;
    } else if (commitIndex > (last?.index ?? this.#settledIndex)) {
      samples.push({ atMs: nowMs, index: commitIndex });
    }
    return this.#settledIndex;
  }
}
