import {
  type PlacedQueue,
  queueRetention,
  type QueueSettings,
  type SettingHistory,
} from "@stratalog/metadata";

/** A queue as people name it. */
export interface QueueName {
  readonly name: string;
  /** Absent or empty: the queue that was created under this name, or else the only one that has it. */
  readonly topic?: string | undefined;
  /** Tells the caller's queue from a later one of the same name. Absent or empty: either. */
  readonly id?: string | undefined;
}

/** One queue for as long as it exists. A later queue of the same name is another. */
export interface QueueRef {
  readonly name: string;
  readonly topic: string;
  readonly topicId: string;
  readonly number: number;
}

/** A queue and its settings. */
export interface QueueInfo extends QueueRef, QueueSettings {
  readonly partitionCount: number;
  /** joined: a member of one of Kafka's share groups found no queue. */
  readonly origin: "created" | "joined";
  readonly from: "earliest" | "latest";
  /** The topic's `remove.done`. */
  readonly removesDone: boolean;
  readonly settingHistory?: SettingHistory | undefined;
  /** Only in a dry run: whether the topic's records may be finished jobs. */
  readonly hasFormerQueues?: boolean;
}

/** The id that tells a queue from earlier ones of its name. */
export function queueIdOf({ topicId, number }: Pick<QueueRef, "topicId" | "number">): string {
  return `${topicId}/${number}`;
}

/** What clients see of a queue's metadata. */
export function queueInfo({ topic, queue }: PlacedQueue): QueueInfo {
  const { queueId: _id, firstPartitionCount: _count, ...shown } = queue;
  return {
    ...shown,
    topic: topic.name,
    topicId: topic.topicId,
    partitionCount: topic.partitions.length,
    removesDone: queueRetention(topic.config).removesDone,
  };
}
