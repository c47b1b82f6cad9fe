import { type BrokerId, CodedError, type TopicId } from "@stratalog/base";
import { defaultReplicationFactor, type TopicImage, topicsByName } from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { LocalBrokerInfo, BrokerSetting, ExplainedSetting } from "../ports/broker-info.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { LogSizes, ReplicaLookup } from "../ports/replica-lookup.ts";
import { holdersOf, isInternal } from "../topics/topic-view.ts";
import { checkFormed } from "./metadata-wait.ts";

/** A replica on this broker. */
interface StoredReplica {
  readonly partition: number;
  readonly storedBytes: number;
  /** Committed records that are not in its log yet. */
  readonly lagRecords: number;
}

/** The data directory of this broker. */
export interface StoredData {
  readonly directory: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** Without internal topics. */
  readonly topics: readonly {
    readonly name: string;
    readonly replicas: readonly StoredReplica[];
  }[];
}

/** The replicas of one topic on this broker. */
interface TopicReplicaSizes {
  readonly name: string;
  readonly topicId: TopicId;
  /** The replicas on all brokers, so that a client can tell whether it has heard of each. */
  readonly clusterReplicaCount: number;
  readonly replicas: readonly ReplicaSize[];
}

interface ReplicaSize extends LogSizes {
  readonly partition: number;
  readonly isCompressionPaused: boolean;
  readonly compressionPauseReason: string;
}

const PAUSE_REASONS = {
  "disk-full": "the disk has no room for a compressed segment beside the plain one",
  damaged: "a segment is damaged",
  failed: "an attempt has failed, and the broker's log says why",
};

/** This broker, for operators. */
export interface BrokerOverview {
  readonly brokerId: BrokerId;
  readonly diskTotalBytes: number;
  readonly diskFreeBytes: number;
  readonly consoleUrl: string | undefined;
  readonly settings: readonly ExplainedSetting[];
  readonly uptimeMs: number;
}

export interface BrokerServiceOptions {
  readonly brokerId: BrokerId;
  readonly access: Access;
  readonly info: LocalBrokerInfo;
  readonly metadata: ClusterMetadata;
  readonly replicas: Pick<ReplicaLookup, "lookup" | "sizesOf">;
}

/**
 * Describes this broker alone. A client that wants all brokers asks each of them. Rejects with
 * CodedErrors.
 */
export class BrokerService {
  readonly #options: BrokerServiceOptions;

  constructor(options: BrokerServiceOptions) {
    this.#options = options;
  }

  /** The disk and console of this broker, and on request all of its settings. */
  async describe(
    { includeSettings }: { readonly includeSettings: boolean },
    { principal }: Pick<Call, "principal">,
  ): Promise<BrokerOverview> {
    const { access, brokerId, info } = this.#options;
    access.demand(principal, "describeCluster");
    const { totalBytes, freeBytes } = await info.space();
    return {
      brokerId,
      diskTotalBytes: totalBytes,
      diskFreeBytes: freeBytes,
      consoleUrl: info.consoleUrl,
      settings: includeSettings ? info.allSettings : [],
      uptimeMs: info.uptimeMs(),
    };
  }

  /** The settings of this broker. Throws INVALID_REQUEST when `id` names another broker. */
  settings(id: number, { principal }: Pick<Call, "principal">): readonly BrokerSetting[] {
    const { access, brokerId, info, metadata } = this.#options;
    access.demand(principal, "describeCluster");
    if (id === brokerId) {
      const replicationFactor = String(defaultReplicationFactor(metadata.image));
      return info.settings.map((setting) => {
        // When not configured, the default replication factor depends on the number of brokers.
        const isUnset = setting.name === "default.replication.factor" && setting.value === null;
        return isUnset ? { ...setting, value: replicationFactor } : setting;
      });
    }
    const message = `this is broker ${brokerId}, which does not know the settings of broker ${id}`;
    throw new CodedError("INVALID_REQUEST", message);
  }

  /** The replicas of some topics, or of all, and the disk that they are on. */
  async storedData(
    topics: readonly { readonly name: string; readonly partitions: readonly number[] }[] | "all",
    { principal }: Pick<Call, "principal">,
  ): Promise<StoredData> {
    const { access, info, metadata } = this.#options;
    checkFormed(metadata);
    access.demand(principal, "describeCluster");
    const wanted =
      topics === "all"
        ? topicsByName(metadata.image).map(({ name, partitions }) => ({
            name,
            partitions: partitions.map(({ partition }) => partition),
          }))
        : topics;
    const stored = wanted.map(({ name, partitions }) => ({
      name,
      replicas: partitions.flatMap((partition) => this.#replica(name, partition) ?? []),
    }));
    return {
      ...(await info.space()),
      directory: info.directory,
      topics: stored.filter(({ replicas }) => replicas.length > 0),
    };
  }

  /** The sizes of this broker's replicas, for the topics that the caller may describe. */
  topicSizes(
    { prefix, includeInternal }: { readonly prefix: string; readonly includeInternal: boolean },
    { principal }: Pick<Call, "principal">,
  ): { readonly topics: readonly TopicReplicaSizes[]; readonly hasHiddenTopics: boolean } {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    const mayDescribe = (name: string): boolean => access.allows(principal, "describeTopic", name);
    return {
      topics: topicsByName(metadata.image)
        .filter((topic) => includeInternal || !isInternal(topic))
        .filter(({ name }) => name.startsWith(prefix) && mayDescribe(name))
        .map((topic) => this.#sizesOf(topic)),
      // The flag follows from the permissions alone, so it does not tell whether other topics exist.
      hasHiddenTopics: !mayDescribe(`${prefix}*`),
    };
  }

  #sizesOf({ name, topicId, partitions }: TopicImage): TopicReplicaSizes {
    const { brokerId, replicas } = this.#options;
    let clusterReplicaCount = 0;
    const own = partitions.flatMap((partition) => {
      const holders = holdersOf(partition);
      clusterReplicaCount += holders.length;
      // A log that has just moved away must not be counted in place of a replica that is missing.
      if (!holders.includes(brokerId)) return [];
      const sizes = replicas.sizesOf(partition.group);
      if (sizes === undefined) return [];
      const { sizeBytes, storedBytes, compressionBacklogBytes, compressionPause } = sizes;
      return {
        partition: partition.partition,
        sizeBytes,
        storedBytes,
        compressionBacklogBytes,
        isCompressionPaused: compressionPause !== undefined,
        compressionPauseReason:
          compressionPause === undefined ? "" : PAUSE_REASONS[compressionPause],
      };
    });
    return { name, topicId, clusterReplicaCount, replicas: own };
  }

  #replica(topic: string, partition: number): StoredReplica | undefined {
    const place = this.#options.replicas.lookup(topic, partition);
    if (place.kind !== "local") return undefined;
    const { storedBytes, highWatermark, logEndOffset } = place.replica.describe();
    const lagRecords = Math.max(0, highWatermark - logEndOffset);
    return { partition, storedBytes, lagRecords };
  }
}
