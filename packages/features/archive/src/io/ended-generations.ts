import type { ArchiveState } from "../core/archive-state.ts";
import type { ArchivePlace } from "../core/object-name.ts";
import { deleteGeneration } from "./archive-ending.ts";
import type { Bucket } from "./bucket.ts";
import { RetriedTask } from "./retried-task.ts";

/**
 * Deletes the objects of a partition's ended generations once more, some time after each change of
 * leader. An upload may have arrived after its generation ended, and a take-over may since have
 * allowed deletions under an earlier cluster id.
 */
export class EndedGenerations {
  readonly #bucket: Bucket;
  readonly #place: Omit<ArchivePlace, "generation">;
  readonly #task: RetriedTask;
  readonly #leading = new AbortController();
  /**
   * Identifies the state that the pending or the last sweep covers. A change schedules a new sweep.
   */
  #wanted: string | undefined;
  #dueAtMs = Infinity;

  constructor(bucket: Bucket, place: Omit<ArchivePlace, "generation">) {
    this.#bucket = bucket;
    this.#place = place;
    this.#task = new RetriedTask(bucket.options);
  }

  /** Called once a second. Generations below `first` were lost, so their objects may be unique. */
  step({ turn: generation, isOn }: ArchiveState, first = 0): void {
    const bucket = this.#bucket;
    const nowMs = bucket.options.clock.monotonicMs();
    const endedCount = isOn ? generation : generation + 1;
    const wanted = `${endedCount} ${bucket.ownedIds.length}`;
    if (wanted !== this.#wanted) this.#dueAtMs = nowMs + bucket.limits.resweepMs;
    this.#wanted = wanted;
    if (nowMs < this.#dueAtMs || !bucket.isVerified) return;
    const sweep = async (): Promise<void> => {
      for (let ended = first; ended < endedCount; ended++) {
        await deleteGeneration(bucket, this.#leading.signal, { ...this.#place, generation: ended });
      }
      if (wanted === this.#wanted) this.#dueAtMs = Infinity;
    };
    this.#task.start(() => bucket.upkeep.run(sweep));
  }

  /** Makes the next step sweep. */
  uploadNow(): void {
    this.#dueAtMs = -Infinity;
  }

  stop(): void {
    this.#leading.abort();
  }
}
