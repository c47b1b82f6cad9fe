import { assert, type Random } from "@stratalog/base";

/** A partition with at most this backlog keeps up: records may gather behind its one batch. */
export const SHORT_BACKLOG_MS = 10;
/** How many partitions are drawn in the search for one that keeps up. */
const DRAWS_MAX = 4;
/** Backlogs within this factor count as equal, so that equally slow partitions fill evenly. */
const TOLERANCE = 3;

/**
 * Chooses the partition of records without a key: one at random until its batch is closed or held
 * up, then another. Batches stay large, and partitions fill evenly as long as they keep up.
 */
export class StickyPartitioner {
  readonly #random: Random;
  #current = -1;

  constructor(random: Random) {
    this.#random = random;
  }

  /** The partition for the next record without a key. */
  choose(partitionCount: number): number {
    assert(partitionCount > 0, "a topic has partitions");
    if (this.#current < 0 || this.#current >= partitionCount) {
      this.#current = this.#random.below(partitionCount);
    }
    return this.#current;
  }

  /** Leaves `partition` if it is the current one, unless the others are much further behind. */
  moveOn(
    partition: number,
    partitionCount: number,
    backlogMsOf: (partition: number) => number,
  ): void {
    if (partition !== this.#current || partitionCount < 2) return;
    const drawn = new Map<number, number>();
    for (let draw = 0; draw < DRAWS_MAX; draw++) {
      this.#current = (partition + 1 + this.#random.below(partitionCount - 1)) % partitionCount;
      const backlogMs = backlogMsOf(this.#current);
      if (backlogMs <= SHORT_BACKLOG_MS) return;
      drawn.set(this.#current, backlogMs);
    }
    const limitMs = TOLERANCE * Math.min(backlogMsOf(partition), ...drawn.values());
    this.#current = [...drawn].find(([, backlogMs]) => backlogMs <= limitMs)?.[0] ?? partition;
  }
}
