import { CodedError } from "@stratalog/base";
import { fromWireError, type GetMetadataResponse, type TopicMetadata } from "@stratalog/protocol";
import { type Origin, originOf } from "../../core/origin.ts";

/** The leader of a partition, as far as the client knows. */
export interface KnownLeader {
  readonly brokerId: number;
  readonly leaderEpoch: number;
}

/** A topic as the client knows it. */
export interface KnownTopic {
  readonly name: string;
  readonly topicId: string;
  readonly origin: Origin;
  /** By partition number; undefined while the partition has no known leader. */
  readonly leaders: (KnownLeader | undefined)[];
  /**
   * By partition number: the leader that failed last, until a newer one is known. When an answer
   * names the failed leader again, it is in `leaders` too, but the listeners are not called.
   */
  readonly lost: (KnownLeader | undefined)[];
  readonly keyIndex: "off" | "building" | "ready";
  readonly hasIdWindow: boolean;
  readonly hasErasure: boolean;
  /** It has got partitions while it had records, so a key's records may be in several. */
  readonly hasMovedKeys: boolean;
  readonly isRestoring: boolean;
  /** The ids that the topic had before it was restored. */
  readonly formerTopicIds: readonly string[];
  /** The event topic whose snapshots it holds, if it names one. */
  readonly snapshotsOf: string | undefined;
  /** The topics that name it so. They are listed only for a topic with erasure. */
  readonly snapshotTopics: readonly string[];
  /** The size to which batches may grow behind a backlog; 0 when they should not. */
  readonly backlogBatchBytes: number;
  /** When the client last asked for its metadata, on the monotonic clock. */
  askedMs: number;
}

/** Whether a topic is known to have a partition of this number. */
export function hasPartition(topic: KnownTopic, partition: number): boolean {
  return Number.isInteger(partition) && partition >= 0 && partition < topic.leaders.length;
}

/** The error for a partition that does not exist. */
export function unknownPartition({ name, leaders }: KnownTopic, partition: number): CodedError {
  return new CodedError(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `topic ${name} has partitions 0 to ${leaders.length - 1}, not ${partition}`,
    { details: { topic: name, partition } },
  );
}

/** The leader and its address, from an error's details. */
export interface LeaderHintDetails {
  readonly leaderId?: unknown;
  readonly leaderEpoch?: unknown;
  readonly leaderHost?: unknown;
  readonly leaderPort?: unknown;
}

/** Called for partitions whose leader has changed. */
export type NewLeaderListener = (topic: string, partition: number) => void;

/** As many as a cluster can have: a consumer needs all of its topics in the cache at once. */
const TOPICS_MAX = 100_000;

const KEY_INDEX: Partial<Record<TopicMetadata["keyIndex"], KnownTopic["keyIndex"]>> = {
  KEY_INDEX_STATE_BUILDING: "building",
  KEY_INDEX_STATE_READY: "ready",
};

/**
 * What the client knows of brokers, topics and leaders. Older metadata never replaces a known
 * address or topic, and a lower leader epoch never replaces an entry of `leaders`.
 */
export class MetadataCache {
  readonly #brokers = new Map<number, string>();
  readonly #topics = new Map<string, KnownTopic>();
  readonly #errors = new Map<string, CodedError>();
  readonly #listeners = new Set<NewLeaderListener>();
  readonly #topicsMax: number;
  #sharedAddresses: ReadonlySet<string> = new Set();
  #version = -1;
  #racks: readonly string[] = [];
  clusterId: string | undefined;
  /** From the last answer, even a stale one. */
  controllerId: number | undefined;

  /** `topicsMax` limits the topics and, separately, their errors. */
  constructor(topicsMax: number = TOPICS_MAX) {
    this.#topicsMax = topicsMax;
  }

  /** Applies a broker's answer. Throws CLUSTER_ID_MISMATCH when it comes from another cluster. */
  apply(response: GetMetadataResponse, nowMs: number): void {
    if (response.clusterId !== "") {
      if (this.clusterId !== undefined && this.clusterId !== response.clusterId) {
        throw new CodedError(
          "CLUSTER_ID_MISMATCH",
          `broker ${response.brokerId} belongs to cluster ${response.clusterId}, the others to ` +
            `${this.clusterId}: list the brokers of one cluster only, ` +
            "or create a new client if the cluster was recreated",
        );
      }
      this.clusterId = response.clusterId;
    }
    this.controllerId = response.controllerId;
    // An answer from a broker with older metadata may add brokers and topics, but replaces none.
    const isStale = response.version < this.#version;
    if (!isStale) {
      this.#version = response.version;
      this.#brokers.clear();
      this.#racks = response.brokers.map(({ rack }) => rack);
    }
    for (const broker of response.brokers) {
      if (broker.host === "" || broker.port === 0) continue;
      if (isStale && this.#brokers.has(broker.brokerId)) continue;
      this.#brokers.set(broker.brokerId, joinAddress(broker.host, broker.port));
    }
    const seen = new Set<string>();
    const isRepeated = (address: string): boolean => seen.size === seen.add(address).size;
    this.#sharedAddresses = new Set(this.addresses().filter(isRepeated));
    for (const topic of response.topics) this.#applyTopic(topic, { isStale, nowMs });
  }

  /** Applies the leader that a NOT_LEADER error names. Returns whether it is a new leader. */
  applyHint(topic: string, partition: number, hint: LeaderHintDetails): boolean {
    const { leaderId, leaderEpoch, leaderHost, leaderPort } = hint;
    if (typeof leaderId !== "number") return false;
    if (typeof leaderHost === "string" && typeof leaderPort === "number") {
      if (!this.#brokers.has(leaderId)) {
        this.#brokers.set(leaderId, joinAddress(leaderHost, leaderPort));
      }
    }
    const known = this.#topics.get(topic);
    if (known === undefined || !this.#brokers.has(leaderId)) return false;
    const reported = {
      brokerId: leaderId,
      leaderEpoch: typeof leaderEpoch === "number" ? leaderEpoch : 0,
    };
    const before = known.leaders[partition] ?? known.lost[partition];
    if (!isNewer(reported, before)) return false;
    known.leaders[partition] = reported;
    known.lost[partition] = undefined;
    this.#notify(topic, partition);
    return true;
  }

  /**
   * Forgets a leader that did not answer, or that answered NOT_LEADER. Learning the same leader
   * again does not count as a change.
   */
  forgetLeader(topic: string, partition: number, brokerId: number): void {
    const known = this.#topics.get(topic);
    const leader = known?.leaders[partition];
    if (known === undefined || leader?.brokerId !== brokerId) return;
    known.leaders[partition] = undefined;
    known.lost[partition] = leader;
  }

  /**
   * Calls `listener` for each partition whose leader changes. Returns a function that removes the
   * listener.
   */
  onNewLeader(listener: NewLeaderListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  topic(name: string): KnownTopic | undefined {
    return this.#topics.get(name);
  }

  /** The error that the last answer gave for a topic; undefined when there was none. */
  topicError(name: string): CodedError | undefined {
    return this.#errors.get(name);
  }

  /** The broker's error for a topic that was deleted and can still be restored. */
  deletion(name: string): CodedError | undefined {
    const error = this.#errors.get(name);
    return error?.details["isRestorable"] === true ? error : undefined;
  }

  leader(topic: string, partition: number): KnownLeader | undefined {
    return this.#topics.get(topic)?.leaders[partition];
  }

  address(brokerId: number): string | undefined {
    return this.#brokers.get(brokerId);
  }

  /** Why no follower can serve the readers in a rack; undefined when one may. */
  rackObstacle(rack: string): string | undefined {
    if (this.#racks.includes(rack)) return undefined;
    return `no broker is in rack "${rack}"; compare it with the brokers' setting rack`;
  }

  /** All known addresses. */
  addresses(): readonly string[] {
    return [...this.#brokers.values()];
  }

  /** Whether several brokers advertise an address. */
  isShared(address: string): boolean {
    return this.#sharedAddresses.has(address);
  }

  /** Grows with every change of the cluster's metadata that an answer has shown. */
  get version(): number {
    return this.#version;
  }

  get brokerCount(): number {
    return this.#brokers.size;
  }

  brokerIds(): readonly number[] {
    return [...this.#brokers.keys()];
  }

  #applyTopic(
    topic: TopicMetadata,
    answer: { readonly isStale: boolean; readonly nowMs: number },
  ): void {
    const { isStale, nowMs: askedMs } = answer;
    if (topic.error !== null) {
      if (this.#errors.size >= this.#topicsMax) this.#errors.clear();
      this.#errors.set(topic.name, fromWireError(topic.error));
      if (!isStale) this.#topics.delete(topic.name);
      return;
    }
    this.#errors.delete(topic.name);
    const before = this.#topics.get(topic.name);
    // A recreated topic has a new id, and inherits no leaders from `before`.
    const isSameId = before !== undefined && before.topicId === topic.topicId;
    if (isStale && before !== undefined) return;
    // The reported leader wins unless the cached one has a higher epoch. Failed leaders are not
    // compared here, so any reported leader takes the place of a failed one.
    const leaders: (KnownLeader | undefined)[] = topic.partitions.map((partition) => {
      const cached = isSameId ? before.leaders[partition.partition] : undefined;
      if (partition.leaderId === undefined) return undefined;
      const reported = { brokerId: partition.leaderId, leaderEpoch: partition.leaderEpoch };
      return cached !== undefined && cached.leaderEpoch > reported.leaderEpoch ? cached : reported;
    });
    if (this.#topics.size >= this.#topicsMax && before === undefined) this.#topics.clear();
    const changed: number[] = [];
    // This pass fills both `changed` and `lost`. A partition with a newer leader than the last one,
    // cached or failed, has changed and drops its failed leader. Other partitions keep theirs.
    const lost = leaders.map((leader, partition) => {
      const last = isSameId ? (before.leaders[partition] ?? before.lost[partition]) : undefined;
      if (leader === undefined || !isNewer(leader, last)) {
        return isSameId ? before.lost[partition] : undefined;
      }
      changed.push(partition);
      return undefined;
    });
    this.#topics.set(topic.name, {
      name: topic.name,
      topicId: topic.topicId,
      origin: originOf(this.clusterId ?? "", topic.topicId),
      leaders,
      lost,
      keyIndex: KEY_INDEX[topic.keyIndex] ?? "off",
      hasIdWindow: topic.hasIdWindow,
      hasErasure: topic.hasErasure,
      hasMovedKeys: topic.hasMovedKeys,
      isRestoring: topic.isRestoring,
      formerTopicIds: topic.formerTopicIds,
      snapshotsOf: topic.snapshotsOf || undefined,
      snapshotTopics: topic.snapshotTopics,
      backlogBatchBytes: topic.backlogBatchBytes,
      askedMs,
    });
    for (const partition of changed) this.#notify(topic.name, partition);
  }

  #notify(topic: string, partition: number): void {
    for (const listener of this.#listeners) listener(topic, partition);
  }
}

/**
 * Whether the reported leader is newer than the last known one. Two brokers can have equal epochs,
 * because a hint without an epoch counts as epoch 0. The later report then wins.
 */
function isNewer(reported: KnownLeader, before: KnownLeader | undefined): boolean {
  if (before === undefined || reported.leaderEpoch > before.leaderEpoch) return true;
  return reported.leaderEpoch === before.leaderEpoch && reported.brokerId !== before.brokerId;
}

/** "host:port", with brackets around an IPv6 address. */
export function joinAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
