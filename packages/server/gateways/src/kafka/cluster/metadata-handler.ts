import { CodedError } from "@stratalog/base";
import {
  KAFKA_ERRORS,
  metadataApi,
  NO_UUID,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { BrokerRegistration, PartitionImage, TopicImage } from "@stratalog/metadata";
import { type Availability, isInternal } from "@stratalog/services";
import { addressOn } from "../../leader-address.ts";
import { authorizedOperations } from "../access/authorized-operations.ts";
import { distinct } from "../distinct.ts";
import { kafkaErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../kafka-settings.ts";
import { visibleTopicName } from "../visible-topic.ts";
import { TurnBudget } from "./turn-budget.ts";

type Response = ResponseTo<typeof metadataApi>;
type Topic = Response["topics"][number];
type Partition = Topic["partitions"][number];

/** A call with one view of the brokers for its whole answer. */
interface MetadataCall extends KafkaCall {
  readonly availability: Availability;
  readonly budget: TurnBudget;
}

/** A requested topic: by name, or by id alone. */
interface Wanted {
  readonly name: string | undefined;
  readonly topicId: string;
}

/** Longest wait for the automatic creation of a topic. After a timeout the client asks again. */
const CREATION_MS_MAX = 5_000;
/** First version whose answer may have a topic without a name. Requests may from version 10. */
const NULL_NAME_SINCE = 12;
/** After a rebalance, all members of a group ask for all of its partitions at the same moment. */
const PARTITIONS_PER_TURN = 10_000;

/** Answers with the brokers and the leaders of partitions. */
export function metadataHandler({ autoCreateTopics }: KafkaSettings): KafkaHandler {
  const budget = new TurnBudget(PARTITIONS_PER_TURN);
  return kafkaHandler(metadataApi, "describeTopic", async (request, call) => {
    // kafka-go does not retry its first request to the leader that this answer names.
    const names = (request.topics ?? []).flatMap(({ name }) => name ?? []);
    await call.services.cluster.awaitFirstLeaders([...new Set(names)], call);
    return await budget.run(() => {
      const availability = call.services.cluster.availability();
      const mayCreate = autoCreateTopics && request.allowAutoTopicCreation;
      return answerRequest(request, mayCreate, { ...call, availability, budget });
    });
  });
}

async function answerRequest(
  request: RequestOf<typeof metadataApi>,
  mayCreate: boolean,
  call: MetadataCall,
): Promise<Response | undefined> {
  const { services } = call;
  if (services.metadata.image.clusterId === undefined) {
    // An answer cannot say that this broker is starting. Only a port that the system chose
    // listens so early.
    call.disconnect();
    return undefined;
  }
  const wanted = wantedTopics(request, call);
  const brokers = [...services.metadata.image.brokers.values()].toSorted(
    (a, b) => a.brokerId - b.brokerId,
  );
  const topics =
    wanted === "all"
      ? services.cluster
          .routing("all", call)
          .topics.flatMap((answer) => ("topic" in answer ? [topicToWire(answer.topic, call)] : []))
      : await Promise.all(wanted.map((topic) => answerTopic(topic, mayCreate, call)));
  return {
    brokers: brokers.flatMap((broker) => brokerToWire(broker, call)),
    clusterId: services.metadata.image.clusterId ?? null,
    // This broker names itself, since every broker forwards requests to the real controller.
    controllerId: services.brokerId,
    topics: request.includeTopicAuthorizedOperations
      ? topics.map((topic) => withOperations(topic, call))
      : topics,
    ...(request.includeClusterAuthorizedOperations && {
      clusterAuthorizedOperations: authorizedOperations(call, "cluster"),
    }),
  };
}

function wantedTopics(
  { topics }: RequestOf<typeof metadataApi>,
  { version }: KafkaCall,
): readonly Wanted[] | "all" {
  // Version 0 has no null list: an empty list asks for all topics.
  if (topics === null || (version === 0 && topics.length === 0)) return "all";
  // An id that is not zero decides, whatever the name is: Java's client sends an empty one with it.
  const wanted = topics.map(({ name, topicId }) => ({
    name: topicId === NO_UUID ? (name ?? undefined) : undefined,
    topicId,
  }));
  return distinct(wanted, ({ name, topicId }) => name ?? topicId);
}

async function answerTopic(
  { name, topicId }: Wanted,
  mayCreate: boolean,
  call: MetadataCall,
): Promise<Topic> {
  const wantedName = name ?? visibleTopicName(topicId, call);
  if (wantedName === undefined) {
    const noName = call.version < NULL_NAME_SINCE ? "" : null;
    return failedTopic({ name: noName, topicId, errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID });
  }
  try {
    const known = findTopic(wantedName, call);
    if (!("error" in known)) return topicToWire(known, call);
    const { error } = known;
    if (mayCreate && error.code === "UNKNOWN_TOPIC_OR_PARTITION") {
      return await createTopic(wantedName, call);
    }
    throw error;
  } catch (error) {
    const errorCode = kafkaErrorOf(error, call);
    return failedTopic({ name: wantedName, topicId: NO_UUID, errorCode });
  }
}

function findTopic(name: string, call: KafkaCall): TopicImage | { readonly error: CodedError } {
  const [answer] = call.services.cluster.routing([name], call).topics;
  if (answer !== undefined && "topic" in answer) return answer.topic;
  return answer ?? { error: new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `no topic ${name}`) };
}

/** Creates a topic with the broker's defaults, and answers as if it had existed. */
async function createTopic(name: string, call: MetadataCall): Promise<Topic> {
  const timeoutMs = Math.min(call.timeoutMs, CREATION_MS_MAX);
  try {
    await call.services.topics.create(
      { name, config: {}, isDryRun: false },
      { ...call, timeoutMs },
    );
  } catch (error) {
    // Another client was faster.
    if (!CodedError.is(error) || error.code !== "TOPIC_ALREADY_EXISTS") throw error;
    await call.services.cluster.awaitFirstLeaders([name], call);
  }
  const created = findTopic(name, call);
  if (!("error" in created)) return topicToWire(created, call);
  // The new topic has not reached this broker's metadata yet. Clients retry after this error.
  const errorCode = KAFKA_ERRORS.LEADER_NOT_AVAILABLE;
  return failedTopic({ name, topicId: NO_UUID, errorCode });
}

function withOperations(topic: Topic, call: KafkaCall): Topic {
  if (topic.name === null) return topic;
  return { ...topic, topicAuthorizedOperations: authorizedOperations(call, "topic", topic.name) };
}

function failedTopic(topic: Pick<Topic, "name" | "topicId" | "errorCode">): Topic {
  return { ...topic, partitions: [] };
}

function topicToWire(topic: TopicImage, call: MetadataCall): Topic {
  call.budget.spend(topic.partitions.length, call.timers);
  return {
    errorCode: KAFKA_ERRORS.NONE,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternal(topic),
    partitions: topic.partitions.map((partition) => partitionToWire(partition, call)),
  };
}

function partitionToWire(partition: PartitionImage, call: MetadataCall): Partition {
  const { services, listener, availability } = call;
  const known = services.leaders.leaderOf(partition.group);
  // Kafka names a leader as it creates a partition, and clients rely on it: one partition without
  // a leader fails kafkajs's request for all topics. A wrong guess only costs a retry.
  const leader = known?.leader ?? availability.expectedLeaderOf(partition);
  const { replicaIds, inSyncIds, offlineIds } = availability.replicasOf(partition, leader);
  // Clients fail on a leader that is not among the answer's brokers. A broker may lack this
  // listener.
  const isReachable =
    leader !== undefined &&
    !offlineIds.includes(leader) &&
    availability.isServing(leader) &&
    addressOn(services.metadata.image.brokers.get(leader), listener) !== undefined;
  return {
    errorCode: isReachable ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.LEADER_NOT_AVAILABLE,
    partitionIndex: partition.partition,
    leaderId: isReachable ? leader : -1,
    leaderEpoch: known?.term ?? -1,
    replicaNodes: replicaIds,
    isrNodes: inSyncIds,
    offlineReplicas: offlineIds,
  };
}

/** The broker with its address on the client's listener; [] without one, or unless it serves. */
function brokerToWire(
  broker: BrokerRegistration,
  { listener, availability }: MetadataCall,
): readonly Response["brokers"][number][] {
  const address = addressOn(broker, listener);
  if (address === undefined || !availability.isServing(broker.brokerId)) return [];
  const { host, port } = address;
  return [{ nodeId: broker.brokerId, host, port, rack: broker.rack ?? null }];
}
