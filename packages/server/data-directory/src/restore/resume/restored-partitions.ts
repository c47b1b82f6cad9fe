import type { PartitionEnd } from "@stratalog/archive";
import type { TopicId } from "@stratalog/base";
import { idWindowMsOf, type MetadataImage, wantsKeyIndex } from "@stratalog/metadata";
import type { ArchivedPartition } from "../archive-survey.ts";

/** Tells which records a restore brings back. */
export class RestoredPartitions {
  readonly #image: MetadataImage;
  readonly #byGroup: ReadonlyMap<number | undefined, ArchivedPartition>;

  constructor(image: MetadataImage, partitions: readonly ArchivedPartition[]) {
    this.#image = image;
    this.#byGroup = new Map(partitions.map((one) => [this.groupOf(one), one]));
  }

  topicOf({ topicId }: Pick<ArchivedPartition, "topicId">) {
    return this.#image.topics.get(topicId as TopicId);
  }

  /** The number of a partition's Raft group. */
  groupOf(place: Pick<ArchivedPartition, "topicId" | "partition">): number | undefined {
    return this.topicOf(place)?.partitions[place.partition]?.group;
  }

  /** The restored offsets. A partition without an archive has none. */
  boundsOf(place: Pick<ArchivedPartition, "topicId" | "partition">) {
    return this.#byGroup.get(this.groupOf(place))?.state ?? { startOffset: 0, endOffset: 0 };
  }

  /**
   * Whether records below an end were still waiting for their upload. Topics without an archive and
   * missing objects do not count: no recent backup precedes those losses, so the plan warns.
   */
  lacks({ group, endOffset }: Pick<PartitionEnd, "group" | "endOffset">): boolean {
    if (group >= this.#image.nextGroup) return true;
    return endOffset > (this.#byGroup.get(group)?.knownEndOffset ?? Infinity);
  }

  /**
   * Whether the records that are lost below an end may be jobs, events or messages with ids. A
   * handler writes those outside its transaction, and no backup tells which handler did.
   */
  lacksSideEffects(end: PartitionEnd): boolean {
    if (!this.lacks(end)) return false;
    const archived = this.#byGroup.get(end.group);
    const topic = archived && this.topicOf(archived);
    if (topic === undefined) return true;
    const { config, queues = [] } = topic;
    return queues.length > 0 || wantsKeyIndex(config) || idWindowMsOf(config) > 0;
  }

  /** The names of the topics that lack records below these ends. */
  topicsBehind(ends: readonly PartitionEnd[]): readonly string[] {
    const behind = ends.flatMap((end) => (this.lacks(end) && this.#byGroup.get(end.group)) || []);
    return [...new Set(behind.flatMap((one) => this.topicOf(one)?.name ?? []))].toSorted();
  }
}
