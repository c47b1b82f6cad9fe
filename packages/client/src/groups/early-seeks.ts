import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, type OffsetSpec } from "../connection/list-offsets.ts";
import type { ConsumerSettings } from "./consumer-options.ts";

/** Offsets by the name of their partition. */
export type SoughtOffsets = ReadonlyMap<string, number>;

interface Seek {
  readonly to: number | OffsetSpec;
  /** For a seek to the end: the ends at the time of the call. */
  readonly ends?: Promise<SoughtOffsets>;
}

/** The key of a seek without partitions. No partition has this name. */
const ALL = "all partitions";

/**
 * The seeks from before a consumer's first assignment. They cannot wait for it, because a consumer
 * joins its group only when it is read.
 */
export class EarlySeeks {
  readonly #cluster: Cluster;
  readonly #settings: ConsumerSettings;
  readonly #signal: AbortSignal;
  readonly #seeks = new Map<string, Seek>();
  /** Grows with every seek, which outdates the results of `offsetsOf`. */
  version = 0;

  constructor(cluster: Cluster, settings: ConsumerSettings, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#signal = signal;
  }

  get isEmpty(): boolean {
    return this.#seeks.size === 0;
  }

  /** The partitions that seeks have named. */
  get names(): readonly string[] {
    return [...this.#seeks.keys()].filter((name) => name !== ALL);
  }

  /**
   * Remembers a seek at once. The end is looked up now, so that no record is skipped that is sent
   * after the promise has resolved.
   */
  async add(to: Seek["to"], partitions: readonly TopicPartition[] | undefined): Promise<void> {
    const isEnd = to === "latest" || to === "stable";
    const seek: Seek = isEnd ? { to, ends: this.#findEnds(to, partitions) } : { to };
    if (partitions === undefined) this.clear();
    for (const name of partitions?.map(partitionName) ?? [ALL]) this.#seeks.set(name, seek);
    this.version++;
    try {
      await seek.ends;
    } catch (error) {
      for (const [name, each] of this.#seeks) if (each === seek) this.#seeks.delete(name);
      this.version++;
      throw error;
    }
  }

  /** Where the seeks lead in these partitions. */
  async offsetsOf(partitions: readonly TopicPartition[]): Promise<SoughtOffsets> {
    const offsets = new Map<string, number>();
    const queries = [];
    for (const { topic, partition } of partitions) {
      const name = partitionName({ topic, partition });
      const seek = this.#seeks.get(name) ?? this.#seeks.get(ALL);
      if (seek === undefined) continue;
      // The caller of the seek gets its failure.
      const ends = await seek.ends?.catch(() => undefined);
      // All records of a partition that was created after the seek are later than the seek.
      const isNew = ends !== undefined && this.#settings.topics.includes(topic);
      const at = ends?.get(name) ?? (isNew ? "earliest" : seek.to);
      if (typeof at === "number") offsets.set(name, at);
      else queries.push({ topic, partition, at });
    }
    return new Map([...offsets, ...(await this.#lookUp(queries))]);
  }

  clear(): void {
    this.#seeks.clear();
  }

  async #findEnds(
    at: OffsetSpec,
    given: readonly TopicPartition[] | undefined,
  ): Promise<SoughtOffsets> {
    const partitions = given ?? this.#settings.assign ?? (await this.#existingPartitions());
    return await this.#lookUp(partitions.map(({ topic, partition }) => ({ topic, partition, at })));
  }

  async #existingPartitions(): Promise<readonly TopicPartition[]> {
    const { topics } = this.#settings;
    await this.#cluster.refresh(topics, this.#signal);
    return topics.flatMap((topic) => {
      const leaders = this.#cluster.cache.topic(topic)?.leaders ?? [];
      return Array.from(leaders, (_leader, partition) => ({ topic, partition }));
    });
  }

  async #lookUp(queries: Parameters<typeof listOffsets>[1]): Promise<SoughtOffsets> {
    if (queries.length === 0) return new Map();
    const found = await listOffsets(this.#cluster, queries, this.#signal);
    return new Map(found.map((each) => [partitionName(each), each.offset]));
  }
}
