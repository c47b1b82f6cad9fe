import {
  type BrokerRegistration,
  erasureMsOf,
  formerTopicIds,
  idWindowMsOf,
  isRestoring,
  keyIndexState,
  type KeyIndexState,
} from "@stratalog/metadata";
import {
  type BrokerMetadata,
  checkCount,
  type GetMetadataRequest,
  type Input,
  type PartitionMetadata,
  type Contract,
  type TopicMetadata,
  toWireError,
} from "@stratalog/protocol";
import {
  isInternal,
  type PartitionView,
  partitionView,
  type Services,
  type TopicAnswer,
} from "@stratalog/services";
import { addressOn } from "../../leader-address.ts";
import { identityResponse } from "./cluster-identity.ts";
import { type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";

/** The methods of stratalog.v1.MetadataService. One request may name `topicsMax` topics. */
export function metadataMethods(
  environment: MethodEnvironment,
  topicsMax: number,
): ServiceMethods<Contract["MetadataService"]> {
  const { services, listener } = environment;
  return {
    getMetadata: unary((request, call) => {
      checkCount(request.topics, { name: "topics", min: 0, max: topicsMax });
      const { brokers, topics, ...view } = services.cluster.routing(namesOf(request), call);
      return {
        ...view,
        ...identityResponse(environment),
        hasFollowerReads: true,
        timeMs: Math.floor(environment.clock.wallMs()),
        brokers: brokers.map((broker) => brokerToWire(broker, listener)),
        topics: topics.map((answer) => topicToWire(answer, services)),
      };
    }),
  };
}

function namesOf(request: GetMetadataRequest): readonly string[] | "all" | "all-and-internal" {
  if (!request.allTopics) return request.topics;
  return request.includeInternal ? "all-and-internal" : "all";
}

function topicToWire(answer: TopicAnswer, { leaders, topics }: Services): Input<TopicMetadata> {
  const { name } = answer;
  if ("error" in answer) return { name, error: toWireError(answer.error) };
  const { topic } = answer;
  const index = keyIndexState(topic);
  return {
    name,
    topicId: topic.topicId,
    internal: isInternal(topic),
    // SDKs then follow keys by a fetch, which outlasts a restore, and not by the index.
    keyIndex: keyIndexToWire(index === "ready" && isRestoring(topic.config) ? "building" : index),
    hasIdWindow: idWindowMsOf(topic.config) > 0,
    hasErasure: erasureMsOf(topic.config) !== undefined,
    hasMovedKeys: topic.hasMovedKeys,
    isRestoring: isRestoring(topic.config),
    formerTopicIds: formerTopicIds(topic.config),
    ...topics.snapshotLinks(topic),
    backlogBatchBytes: topics.backlogBatchBytes(topic),
    takesConditionLists: true,
    // Includes a leader that has not reported lately: the client may reach it even if this broker
    // cannot.
    partitions: topic.partitions.map((partition) => {
      return partitionToWire(partitionView(partition, leaders.leaderOf(partition.group)));
    }),
  };
}

/** Encodes the state of a key index. */
export function keyIndexToWire(state: KeyIndexState = "off"): Input<TopicMetadata>["keyIndex"] {
  const states = {
    off: undefined,
    building: "KEY_INDEX_STATE_BUILDING",
    ready: "KEY_INDEX_STATE_READY",
    failed: "KEY_INDEX_STATE_FAILED",
  } as const;
  return states[state];
}

/** Encodes a partition; the leader's fields are absent while no leader is known. */
export function partitionToWire(view: PartitionView): Input<PartitionMetadata> {
  const { partition, leader, replicaIds } = view;
  if (leader === undefined) return { partition, replicaIds };
  return { partition, leaderId: leader.leader, leaderEpoch: leader.term, replicaIds };
}

/**
 * Encodes a broker with its address on a listener; without an address when it has no such listener.
 */
export function brokerToWire(broker: BrokerRegistration, listener: string): Input<BrokerMetadata> {
  const address = addressOn(broker, listener);
  return {
    brokerId: broker.brokerId,
    host: address?.host,
    port: address?.port,
    rack: broker.rack,
    fenced: broker.isFenced,
  };
}
