import type { ArchiveState } from "../core/archive-state.ts";
import type { ArchivePlace } from "../core/object-name.ts";
import { emptyTurn } from "./archive-ending.ts";
import type { Bucket } from "./bucket.ts";
import { Chore } from "./chore.ts";

/**
 * Empties the folders of a partition's ended turns once more, a while into each leadership. An
 * upload may arrive after its turn's end, and a take-over may allow what was forbidden then.
 */
export class EndedTurns {
  readonly #bucket: Bucket;
  readonly #place: Omit<ArchivePlace, "turn">;
  readonly #chore: Chore;
  readonly #leading = new AbortController();
  /** What the pending or the last sweep is for. */
  #wanted: string | undefined;
  #dueAtMs = Infinity;

  constructor(bucket: Bucket, place: Omit<ArchivePlace, "turn">) {
    this.#bucket = bucket;
    this.#place = place;
    this.#chore = new Chore(bucket.options);
  }

  /** For every second. */
  step({ turn, isOn, homes }: ArchiveState): void {
    const bucket = this.#bucket;
    const nowMs = bucket.options.clock.monotonicMs();
    const endedCount = isOn ? turn : turn + 1;
    const owned = homes.filter(({ clusterId }) => bucket.mayDeleteUnder(clusterId)).length;
    const wanted = `${endedCount} ${owned}`;
    if (wanted !== this.#wanted) this.#dueAtMs = nowMs + bucket.limits.resweepMs;
    this.#wanted = wanted;
    if (nowMs < this.#dueAtMs || !bucket.isVerified) return;
    const sweep = async (): Promise<void> => {
      for (let ended = 0; ended < endedCount; ended++) {
        await emptyTurn(bucket, this.#leading.signal, { ...this.#place, turn: ended }, homes);
      }
      if (wanted === this.#wanted) this.#dueAtMs = Infinity;
    };
    this.#chore.start(() => bucket.upkeep.run(sweep));
  }

  stop(): void {
    this.#leading.abort();
  }
}
