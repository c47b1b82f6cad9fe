/** A replica has gained when its lag has fallen below this share of its mark. */
const GAIN_SHARE = 0.9;

interface CatchUp {
  /** The greatest lag so far; after a gain, the lag at the latest one. */
  readonly markEntries: number;
  readonly gainedAtMs: number | undefined;
}

/**
 * Tells when each replica that is behind last gained on its leader. Such a replica is better left
 * alone: a successor would begin with nothing, and compete with it for the leader's disk.
 *
 * After the first gain the mark only falls, each time by a tenth. So a replica whose lag swings, or
 * shrinks ever more slowly, cannot put its repair off for ever.
 */
export class CatchUps<Key> {
  #known = new Map<Key, CatchUp>();

  /** `lags` has the missing entries of all replicas that are behind now; others are forgotten. */
  update(lags: ReadonlyMap<Key, number>, nowMs: number): void {
    const before = this.#known;
    this.#known = new Map(
      Array.from(lags, ([key, lagEntries]) => [key, next(before.get(key), lagEntries, nowMs)]),
    );
  }

  /** Negative infinity for a replica that has not gained. */
  gainedAtMs(key: Key): number {
    return this.#known.get(key)?.gainedAtMs ?? Number.NEGATIVE_INFINITY;
  }
}

function next(known: CatchUp | undefined, lagEntries: number, nowMs: number): CatchUp {
  if (known === undefined) return { markEntries: lagEntries, gainedAtMs: undefined };
  const { markEntries, gainedAtMs } = known;
  if (lagEntries < markEntries * GAIN_SHARE) return { markEntries: lagEntries, gainedAtMs: nowMs };
  if (gainedAtMs !== undefined) return known;
  return { markEntries: Math.max(markEntries, lagEntries), gainedAtMs };
}
