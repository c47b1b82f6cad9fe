/** What a partition's topic asks of its index. */
export interface IndexSettings {
  /**
   * "building" until every partition has shown that its keys are its own. Until then the index stops
   * at a key that is not.
   */
  readonly keys: "off" | "building" | "on";
  /** Changes each time that keys are turned on. Runs of another build may lack keys. */
  readonly build: number;
  readonly partitionCount: number;
  /** 0: message ids are not indexed. */
  readonly idWindowMs: number;
}

export const NO_INDEX: IndexSettings = { keys: "off", build: 0, partitionCount: 1, idWindowMs: 0 };

/** Which postings a run has. */
export interface RunContent {
  /** The build of its keys; -1 without keys. */
  readonly keyBuild: number;
  readonly hasIds: boolean;
}

/** What the runs have that are made under these settings. */
export function runContentOf({ keys, build, idWindowMs }: IndexSettings): RunContent {
  return { keyBuild: keys === "off" ? -1 : build, hasIds: idWindowMs > 0 };
}

/** Whether an index that is open under one of the settings can go on under the other. */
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
