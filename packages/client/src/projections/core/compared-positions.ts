const RECENT_COUNT = 4;

/**
 * Chooses the positions that a transaction in time order locks and compares, so that an event costs
 * the store the same with any number of partitions. They are:
 *
 * - Those that it moves, so that no record is applied twice.
 * - The first of all, so that the transactions of all instances wait for each other.
 * - Those that moved last. A store that goes back, in a failover or for a rebuild, loses its last
 *   transaction, and no record may be applied before its lost causes. One position would show the
 *   loss. The others make it unlikely that another instance hides it, by applying concurrent writes
 *   again in another order.
 *
 * What other instances apply to the remaining partitions does no harm. They keep the order too, so
 * they have applied no effect of a record whose position has not moved.
 */
export class ComparedPositions<Position> {
  readonly #all: readonly Position[];
  /** Oldest first. */
  #recent: readonly Position[] = [];

  /** `all` is in the order in which positions are locked, and so is each choice. */
  constructor(all: readonly Position[]) {
    this.#all = all;
  }

  choose(moving: ReadonlySet<Position>): readonly Position[] {
    // Before this instance has moved a position, any of them may have been the last.
    if (this.#recent.length === 0) return this.#all;
    return this.#all.filter(
      (position, at) => at === 0 || moving.has(position) || this.#recent.includes(position),
    );
  }

  onApplied(moved: ReadonlySet<Position>): void {
    const earlier = this.#recent.filter((position) => !moved.has(position));
    this.#recent = [...earlier, ...moved].slice(-RECENT_COUNT);
  }
}
