import { assert } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { KeyQueues } from "./core/key-queues.ts";
import { KeyQueue } from "./core/key-queue.ts";
import {
  hasPartition,
  type KnownTopic,
  unknownPartition,
} from "../connection/core/metadata-cache.ts";
import { PartitionQueue, type PartitionQueueOptions } from "./core/partition-queue.ts";
import { StickyPartitioner } from "./core/partitioner.ts";
import type { Cluster } from "../connection/cluster.ts";
import { BatchSends } from "./batch-sends.ts";
import { BATCH_BYTES_MAX, type ProducerSettings } from "./producer-options.ts";

/** An append loses at most this part of its delivery timeout by joining an older batch. */
const GATHERING_SHARE = 0.01;

/** A topic as a producer sees it: its partitioner and the queues of its partitions. */
export class ProducerTopic {
  readonly name: string;
  /** Whether it has got a record since the last look for unused topics. */
  wasUsed = true;
  readonly #cluster: Cluster;
  readonly #settings: ProducerSettings;
  readonly #sticky: StickyPartitioner;
  readonly #queues: (PartitionQueue | undefined)[] = [];
  readonly #offsetQueues: (PartitionQueue | undefined)[] = [];
  readonly #keyQueues: (KeyQueues | undefined)[] = [];
  /** The topic for which partitions were chosen. Undefined while callers have named them all. */
  #chosenFor: KnownTopic | undefined;

  readonly #backlogMsOf = (partition: number): number =>
    this.#queues[partition]?.backlogMs(this.#cluster.environment.clock.monotonicMs()) ?? 0;

  readonly newSends = (): BatchSends => new BatchSends(this.name);

  constructor(name: string, cluster: Cluster, settings: ProducerSettings) {
    this.name = name;
    this.#cluster = cluster;
    this.#settings = settings;
    this.#sticky = new StickyPartitioner(cluster.environment.random);
  }

  /** The topic's cached metadata; undefined while it is unknown. */
  get known(): KnownTopic | undefined {
    return this.#cluster.cache.topic(this.name);
  }

  /** Whether all its records have an outcome. */
  get isEmpty(): boolean {
    const all = [...this.#queues, ...this.#offsetQueues, ...this.#keyQueues];
    return all.every((each) => each?.isEmpty ?? true);
  }

  /** The queues in which the producer chooses the records' partitions. */
  get choosingQueues(): readonly PartitionQueue[] {
    const ofKeys = this.#keyQueues.flatMap((each) => each?.queues ?? []);
    return [...this.#queues.filter((each) => each !== undefined), ...ofKeys];
  }

  /** Whether partitions were chosen for an earlier topic of this name, which had another number. */
  isMisplacedIn({ topicId, leaders }: KnownTopic): boolean {
    const before = this.#chosenFor;
    if (before === undefined || before.topicId === topicId) return false;
    return before.leaders.length !== leaders.length;
  }

  /** Chooses partitions for `topic` from now on. */
  chooseFor(topic: KnownTopic): void {
    this.#chosenFor = topic;
  }

  /** The queue of a record: by its partition, by its key or else its id, or the sticky one. */
  queueFor(
    topic: KnownTopic,
    key: Uint8Array | null,
    partition: number | undefined,
  ): PartitionQueue {
    if (partition !== undefined) {
      if (hasPartition(topic, partition)) return this.queue(partition);
      throw unknownPartition(topic, partition);
    }
    const count = this.#partitionCount(topic);
    if (key !== null) return this.queue(partitionOfKey(key, count));
    return this.queue(this.#sticky.choose(count));
  }

  /** Moves records without a key to another partition after a closed or held up batch. */
  moveOn(partition: number): void {
    const count = this.known?.leaders.length ?? 0;
    this.#sticky.moveOn(partition, count, this.#backlogMsOf);
  }

  queue(partition: number): PartitionQueue {
    let queue = this.#queues[partition];
    if (queue === undefined) {
      queue = new PartitionQueue({
        topic: this.name,
        partition,
        kind: "plain",
        buffers: this.#settings.buffers,
        maxBatchBytes: this.#settings.maxBatchBytes,
        grownBatchBytes: () =>
          Math.min(this.#settings.grownBatchBytes, this.known?.backlogBatchBytes ?? 0),
        isIdempotent: this.#settings.isIdempotent,
        isTransactional: this.#settings.gate !== undefined,
        maxInFlight: this.#settings.maxInFlight,
      });
      this.#queues[partition] = queue;
    }
    return queue;
  }

  /** The queue of a partition's appends with an expected offset. */
  offsetQueue(topic: KnownTopic, wanted: number | undefined): PartitionQueue {
    const { partition } = this.queueFor(topic, null, wanted);
    return (this.#offsetQueues[partition] ??= new PartitionQueue(
      this.#forAppends(partition, "offset"),
    ));
  }

  /** The queues for appends in the partition of a key. */
  keyQueues(topic: KnownTopic, key: Uint8Array): KeyQueues {
    const partition = partitionOfKey(key, this.#partitionCount(topic));
    return (this.#keyQueues[partition] ??= new KeyQueues((number) => {
      const gatheringMs = this.#settings.deliveryTimeoutMs * GATHERING_SHARE;
      return new KeyQueue({ ...this.#forAppends(partition, `key ${number}`), gatheringMs });
    }));
  }

  /** New records join misplaced ones until all are moved, so that each key keeps its order. */
  #partitionCount(topic: KnownTopic): number {
    if (topic !== this.#chosenFor && (!this.isMisplacedIn(topic) || this.isEmpty)) {
      assert(topic.leaders.length > 0, "a known topic has partitions");
      this.#chosenFor = topic;
    }
    return (this.#chosenFor ?? topic).leaders.length;
  }

  #forAppends(partition: number, kind: string): PartitionQueueOptions {
    const { buffers, isIdempotent } = this.#settings;
    const limits = { maxBatchBytes: BATCH_BYTES_MAX, maxInFlight: 1 };
    return { topic: this.name, partition, kind, buffers, isIdempotent, ...limits };
  }
}
