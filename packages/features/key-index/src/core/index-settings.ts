/** A topic's settings for the indexes of its partitions. */
export interface IndexSettings {
  /**
   * "building" lasts until every partition has confirmed that all its keys belong in it. During
   * that time the index stops at the first key that belongs in another partition.
   */
  readonly keys: "off" | "building" | "on";
  /**
   * A number that changes whenever `index.keys` is turned on. Runs of another build may lack keys.
   */
  readonly build: number;
  readonly partitionCount: number;
  /** The deduplication window. With 0, message ids are not indexed. */
  readonly idWindowMs: number;
  /** Erasure cannot wait for the window. It then removes records in it, which ends their ids. */
  readonly erasesInWindow: boolean;
}

export const NO_INDEX: IndexSettings = {
  keys: "off",
  build: 0,
  partitionCount: 1,
  idWindowMs: 0,
  erasesInWindow: false,
};

/** Which postings a run has. */
export interface RunContent {
  /** The build that indexed the run's keys, or -1 if it has no keys. */
  readonly keyBuild: number;
  readonly hasIds: boolean;
}

/** Returns which postings the runs contain that are written under these settings. */
export function runContentOf({ keys, build, idWindowMs }: IndexSettings): RunContent {
  return { keyBuild: keys === "off" ? -1 : build, hasIds: idWindowMs > 0 };
}

/** Whether both settings index the same things, so that an open index can switch between them. */
export function hasSameContent(one: IndexSettings, other: IndexSettings): boolean {
  const [a, b] = [runContentOf(one), runContentOf(other)];
  return a.keyBuild === b.keyBuild && a.hasIds === b.hasIds;
}

/** A record whose key the SDK would have put into another partition. */
export interface MisplacedKey {
  readonly offset: number;
  readonly key: Uint8Array;
  readonly rightPartition: number;
}
