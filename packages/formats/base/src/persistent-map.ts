const BUCKET_COUNT = 128;
const BUCKET_MASK = BUCKET_COUNT - 1;
const EMPTY_BUCKET: ReadonlyMap<never, never> = new Map<never, never>();

/** FNV-1a of a text's UTF-16 units, or a multiplicative hash of a number. */
function bucketOf(key: string | number): number {
  if (typeof key === "number") return (Math.imul(key | 0, 0x9e3779b1) >>> 16) & BUCKET_MASK;
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 15)) & BUCKET_MASK;
}

/**
 * An immutable map: `with` and `without` return a new map that shares all but one bucket with the
 * old one. Keeping several versions is therefore cheap.
 *
 * A change copies the list of 128 buckets and one bucket, which holds about 1/128 of the entries.
 * Entries have no defined order; sort them where the order matters.
 */
export class PersistentMap<K extends string | number, V> implements ReadonlyMap<K, V> {
  readonly #buckets: readonly ReadonlyMap<K, V>[];
  readonly size: number;

  private constructor(buckets: readonly ReadonlyMap<K, V>[], size: number) {
    this.#buckets = buckets;
    this.size = size;
  }

  static empty<K extends string | number, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(Array(BUCKET_COUNT).fill(emptyBucket<K, V>()), 0);
  }

  /** A map of these entries. Of two entries with the same key the later one counts. */
  static of<K extends string | number, V>(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    return PersistentMap.empty<K, V>().withAll(entries);
  }

  /**
   * Makes a function that returns one summary per bucket of a map. Summaries are remembered, so
   * after a change only the changed buckets are read. `summarize` must be pure.
   */
  static summarizer<V, S extends object>(
    summarize: (values: Iterable<V>) => S,
  ): <K extends string | number>(map: PersistentMap<K, V>) => readonly S[] {
    const known = new WeakMap<object, S>();
    return (map) =>
      map.#buckets.map((bucket) => {
        let summary = known.get(bucket);
        if (summary === undefined) {
          summary = summarize(bucket.values());
          known.set(bucket, summary);
        }
        return summary;
      });
  }

  get(key: K): V | undefined {
    return this.#buckets[bucketOf(key)]?.get(key);
  }

  has(key: K): boolean {
    return this.#buckets[bucketOf(key)]?.has(key) === true;
  }

  /** This map with one entry added or replaced. */
  with(key: K, value: V): PersistentMap<K, V> {
    const index = bucketOf(key);
    const bucket = new Map(this.#buckets[index]);
    const isNew = !bucket.has(key);
    bucket.set(key, value);
    return new PersistentMap(this.#buckets.with(index, bucket), this.size + (isNew ? 1 : 0));
  }

  /** This map with several entries added or replaced. It copies each bucket at most once. */
  withAll(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    const buckets = [...this.#buckets];
    let { size } = this;
    for (const [key, value] of entries) {
      const index = bucketOf(key);
      if (buckets[index] === this.#buckets[index]) buckets[index] = new Map(buckets[index]);
      // The line above has made this bucket a copy that no other map shares.
      const bucket = buckets[index] as Map<K, V>;
      if (!bucket.has(key)) size++;
      bucket.set(key, value);
    }
    return new PersistentMap(buckets, size);
  }

  /** This map without an entry; the same map when there is none. */
  without(key: K): PersistentMap<K, V> {
    if (!this.has(key)) return this;
    const index = bucketOf(key);
    const bucket = new Map(this.#buckets[index]);
    bucket.delete(key);
    return new PersistentMap(this.#buckets.with(index, bucket), this.size - 1);
  }

  /**
   * The differences to an earlier version: new or replaced entries, and removed keys with
   * undefined. Skips buckets that both versions share.
   */
  *changesSince(earlier: PersistentMap<K, V>): Generator<[K, V | undefined], undefined, unknown> {
    for (const [index, bucket] of this.#buckets.entries()) {
      const before = earlier.#buckets[index] ?? EMPTY_BUCKET;
      if (bucket === before) continue;
      for (const [key, value] of bucket) if (before.get(key) !== value) yield [key, value];
      for (const key of before.keys()) if (!bucket.has(key)) yield [key, undefined];
    }
  }

  *entries(): Generator<[K, V], undefined, unknown> {
    for (const bucket of this.#buckets) yield* bucket;
  }

  *keys(): Generator<K, undefined, unknown> {
    for (const bucket of this.#buckets) yield* bucket.keys();
  }

  *values(): Generator<V, undefined, unknown> {
    for (const bucket of this.#buckets) yield* bucket.values();
  }

  [Symbol.iterator](): Generator<[K, V], undefined, unknown> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const bucket of this.#buckets) {
      if (bucket.size > 0) for (const [key, value] of bucket) visit(value, key, this);
    }
  }
}

function emptyBucket<K, V>(): ReadonlyMap<K, V> {
  // An empty map has no entry of a wrong type.
  return EMPTY_BUCKET as ReadonlyMap<unknown, unknown> as ReadonlyMap<K, V>;
}
