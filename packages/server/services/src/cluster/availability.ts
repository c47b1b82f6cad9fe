import type { BrokerId } from "@stratalog/base";
import type { PartitionImage } from "@stratalog/metadata";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { Health } from "../ports/health.ts";
import { partitionView } from "../topics/topic-view.ts";

/** The brokers with a replica of a partition, by its condition. */
interface ReplicaConditions {
  /** In the order of preference. */
  readonly replicaIds: readonly BrokerId[];
  readonly inSyncIds: readonly BrokerId[];
  /** On a broker that does not serve, or damaged. */
  readonly offlineIds: readonly BrokerId[];
}

interface AvailabilitySources {
  readonly metadata: Pick<ClusterMetadata, "image">;
  readonly leaders: Leaders;
  readonly health: Health;
}

/** Which brokers serve clients and which replicas are in sync, for the length of one answer. */
export class Availability {
  readonly #sources: AvailabilitySources;
  readonly #serving = new Set<BrokerId>();

  constructor(sources: AvailabilitySources) {
    this.#sources = sources;
    for (const { brokerId, isFenced } of sources.metadata.image.brokers.values()) {
      if (!isFenced || this.#leads(brokerId)) this.#serving.add(brokerId);
    }
  }

  /**
   * Whether clients may be sent to a broker. Fencing moves no leadership, so a broker that is only
   * cut off from the controller goes on leading, and its partitions' clients need it.
   */
  isServing(broker: BrokerId): boolean {
    return this.#serving.has(broker);
  }

  /**
   * The likely winner of a partition's first election, since replicas campaign in their order of
   * preference. Undefined when too few of them are online to elect one.
   */
  expectedLeaderOf(partition: PartitionImage): BrokerId | undefined {
    const { replicaIds, offlineIds } = this.replicasOf(partition);
    const { health } = this.#sources;
    const online = replicaIds.filter((id) => !offlineIds.includes(id) && health.isConnected(id));
    return 2 * online.length > replicaIds.length ? online[0] : undefined;
  }

  /** `expectedLeader` counts as the leader while none is known. */
  replicasOf(partition: PartitionImage, expectedLeader?: BrokerId): ReplicaConditions {
    const { metadata, leaders, health } = this.#sources;
    const { group } = partition;
    const leader = leaders.leaderOf(group);
    const { replicaIds, move } = partitionView(partition, leader);
    const [lagging, damaged] = [health.laggingBrokers(group), health.damagedBrokers(group)];
    const isOffline = (id: BrokerId): boolean => !this.isServing(id) || damaged.includes(id);
    const isInSync = (id: BrokerId): boolean => {
      if (isOffline(id)) return false;
      if (id === (leader?.leader ?? expectedLeader)) return true;
      // Leaders report on voters only, so a new replica counts once its move is complete.
      const isNew = move !== undefined && !move.beforeIds.includes(id);
      return !isNew && !lagging.includes(id) && metadata.image.brokers.get(id)?.isFenced === false;
    };
    return {
      replicaIds,
      inSyncIds: replicaIds.filter(isInSync),
      offlineIds: replicaIds.filter(isOffline),
    };
  }

  #leads(broker: BrokerId): boolean {
    const { metadata, leaders, health } = this.#sources;
    if (!health.isConnected(broker)) return false;
    return [...metadata.image.topics.values()].some(({ partitions }) =>
      partitions.some(({ group }) => leaders.currentLeaderOf(group)?.leader === broker),
    );
  }
}
