import { CodedError } from "@stratalog/base";
import {
  KAFKA_ERRORS,
  metadataApi,
  NO_UUID,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { BrokerRegistration, PartitionImage, TopicImage } from "@stratalog/metadata";
import { isInternal, partitionView } from "@stratalog/services";
import { addressOn } from "../../leader-address.ts";
import { authorizedOperations } from "../access/authorized-operations.ts";
import { distinct } from "../distinct.ts";
import { kafkaErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../handlers.ts";
import { visibleTopicName } from "../visible-topic.ts";

type Response = ResponseTo<typeof metadataApi>;
type Topic = Response["topics"][number];
type Partition = Topic["partitions"][number];

/** A requested topic: by name, or by id alone. */
interface Wanted {
  readonly name: string | undefined;
  readonly topicId: string;
}

/** Longest wait for the automatic creation of a topic. After a timeout the client asks again. */
const CREATION_MS_MAX = 5_000;
/** First version whose answer may have a topic without a name. Requests may from version 10. */
const NULL_NAME_SINCE = 12;

/** Answers with the brokers and the leaders of partitions. Called by `kafkaHandlers`. */
export function metadataHandler({ autoCreateTopics }: KafkaSettings): KafkaHandler {
  return kafkaHandler(
    metadataApi,
    "describeTopic",
    async (request, call): Promise<Response | undefined> => {
      const { services } = call;
      if (services.metadata.image.clusterId === undefined) {
        // An answer cannot say that this broker is starting. A closed connection sends clients on.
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
              .topics.flatMap((answer) =>
                "topic" in answer ? [topicToWire(answer.topic, call)] : [],
              )
          : await Promise.all(
              wanted.map((topic) => {
                const mayCreate = autoCreateTopics && request.allowAutoTopicCreation;
                return answerTopic(topic, mayCreate, call);
              }),
            );
      return {
        brokers: brokers.flatMap((broker) => brokerToWire(broker, call.listener)),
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
    },
  );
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
  call: KafkaCall,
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
async function createTopic(name: string, call: KafkaCall): Promise<Topic> {
  const timeoutMs = Math.min(call.timeoutMs, CREATION_MS_MAX);
  try {
    await call.services.topics.create(
      { name, config: {}, isDryRun: false },
      { ...call, timeoutMs },
    );
  } catch (error) {
    // Another client was faster.
    if (!CodedError.is(error) || error.code !== "TOPIC_ALREADY_EXISTS") throw error;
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

function topicToWire(topic: TopicImage, call: KafkaCall): Topic {
  return {
    errorCode: KAFKA_ERRORS.NONE,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternal(topic),
    partitions: topic.partitions.map((partition) => partitionToWire(partition, call)),
  };
}

function partitionToWire(partition: PartitionImage, { services, listener }: KafkaCall): Partition {
  const { brokers } = services.metadata.image;
  const leader = services.leaders.leaderOf(partition.group);
  const { replicaIds: replicaNodes, move } = partitionView(partition, leader);
  // Only the leader knows a new replica's progress. A new replica is therefore reported as out of
  // sync until it leads or the move is complete.
  const caughtUp =
    move === undefined
      ? replicaNodes
      : replicaNodes.filter((id) => move.beforeIds.includes(id) || id === leader?.leader);
  // A broker of an earlier release has no port for Kafka's clients.
  const isReachable =
    leader !== undefined && addressOn(brokers.get(leader.leader), listener) !== undefined;
  const isLive = (id: (typeof replicaNodes)[number]): boolean => {
    return brokers.get(id)?.isFenced === false;
  };
  return {
    errorCode: isReachable ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.LEADER_NOT_AVAILABLE,
    partitionIndex: partition.partition,
    leaderId: isReachable ? leader.leader : -1,
    leaderEpoch: leader?.term ?? -1,
    replicaNodes,
    isrNodes: caughtUp.filter(isLive),
    offlineReplicas: replicaNodes.filter((id) => !isLive(id)),
  };
}

/** The broker with its address on the client's listener; [] without one, or when fenced. */
function brokerToWire(
  broker: BrokerRegistration,
  listener: string,
): readonly Response["brokers"][number][] {
  const address = addressOn(broker, listener);
  if (address === undefined || broker.isFenced) return [];
  const { host, port } = address;
  return [{ nodeId: broker.brokerId, host, port, rack: broker.rack ?? null }];
}
