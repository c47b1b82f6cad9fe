import type {
  BrokerDescription as WireBroker,
  DescribeGroupResponse,
  DescribeRepairsResponse,
  TopicDescription as WireTopic,
} from "@stratalog/protocol";
import { CodedError } from "@stratalog/base";
import { joinAddress } from "../connection/core/metadata-cache.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { BrokerDescription, GroupDescription, TopicDescription } from "./admin-types.ts";
import type { RepairsDescription } from "./repair-types.ts";

/** The public form of a described topic; INTERNAL when the broker sent none. */
export function topicDescription(topic: WireTopic | null): TopicDescription {
  if (topic === null) throw new CodedError("INTERNAL", "the broker's response has no topic");
  return {
    name: topic.name,
    topicId: topic.topicId,
    isInternal: topic.internal,
    replicationFactor: topic.replicationFactor,
    ...(topic.growsWithCluster && { growsWithCluster: true }),
    partitions: topic.partitions.map(({ partition, leaderId, leaderEpoch, replicaIds, move }) => ({
      partition,
      leader: leaderId,
      leaderEpoch,
      replicas: replicaIds,
      ...(move && { move: { reason: move.reason, before: move.beforeIds, after: move.afterIds } }),
    })),
    config: topic.config.map(({ name, value, source }) => ({
      name,
      value,
      source: source === "CONFIG_SOURCE_TOPIC" ? "topic" : "default",
    })),
    ...(topic.uncompressedReason !== undefined && { uncompressedReason: topic.uncompressedReason }),
  };
}

/** The public form of a described broker. */
export function brokerDescription(broker: WireBroker): BrokerDescription {
  const { brokerId, host, port, rack, fenced, leaderCount, replicaCount } = broker;
  return {
    brokerId,
    address: host === "" ? "" : joinAddress(host, port),
    rack,
    ...(broker.machine !== "" && { machine: broker.machine }),
    isFenced: fenced,
    leaderCount,
    replicaCount,
    isControllerVoter: broker.controllerVoter,
    ...(broker.drainedUntilMs !== undefined && { drainedUntilMs: broker.drainedUntilMs }),
    isLeaving: broker.leaving,
    isReplaced: broker.replaced,
    isFull: broker.full,
    listeners: broker.listeners,
  };
}

/** The public form of a described group. */
export function groupDescription(group: DescribeGroupResponse): GroupDescription {
  return {
    groupId: group.groupId,
    state: group.state,
    groupEpoch: group.groupEpoch,
    assignor: group.assignor,
    coordinator: group.coordinatorId,
    members: group.members,
    offsets: publicCommits(group.offsets),
    ...(group.hasHiddenTopics && { hasHiddenTopics: true }),
  };
}

/** The public form of committed offsets, without the negative marks of Kafka's clients. */
export function publicCommits(
  offsets: DescribeGroupResponse["offsets"],
): GroupDescription["offsets"] {
  return offsets
    .filter(({ offset }) => offset >= 0)
    .map(({ topic, partition, offset, metadata }) =>
      publicResult({ topic, partition, offset: toPublicOffset(offset), metadata }),
    );
}

/** The public form of the controller's repairs; INTERNAL when the broker sent none. */
export function repairsDescription({ repairs: view }: DescribeRepairsResponse): RepairsDescription {
  if (view === null) throw new CodedError("INTERNAL", "the broker's response has no repairs");
  return {
    repairs: view.repairs.map(({ fromIds: from, toIds: to, ...repair }) => ({
      ...repair,
      from,
      to,
    })),
    counts: { moving: view.movingCount, waiting: view.waitingCount, blocked: view.blockedCount },
    bytesLeft: view.bytesLeft,
    brokers: view.brokers.map((broker) => {
      const { brokerId, state, lostInMs, replicaCount, replicaBytes, movingCount } = broker;
      const { diskUsePercent } = broker;
      const use = diskUsePercent !== undefined && { diskUsePercent };
      return { brokerId, state, lostInMs, replicaCount, replicaBytes, movingCount, ...use };
    }),
  };
}
