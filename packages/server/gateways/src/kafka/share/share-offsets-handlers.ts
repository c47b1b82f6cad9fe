import {
  alterShareGroupOffsetsApi,
  deleteShareGroupOffsetsApi,
  describeShareGroupOffsetsApi,
  NO_UUID,
  type RequestOf,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import type { QueueDetails } from "@stratalog/services";
import { distinct } from "../distinct.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { groupFailure, leaderFailure, type ErrorFields, SUCCESS } from "./share-errors.ts";

type AskedGroup = RequestOf<typeof describeShareGroupOffsetsApi>["groups"][number];
type AlteredTopic = RequestOf<typeof alterShareGroupOffsetsApi>["topics"][number];

const NO_OFFSET = { startOffset: -1, leaderEpoch: -1, lag: -1 };

/** Tells where the queues of share groups begin, and how many of their jobs are not finished. */
export const describeShareGroupOffsetsHandler = kafkaHandler(
  describeShareGroupOffsetsApi,
  "describeQueue",
  async (request, call) => {
    const groups = distinct(request.groups, ({ groupId }) => groupId).map(async (group) => {
      const { groupId } = group;
      try {
        return { groupId, ...SUCCESS, topics: await describeTopics(group, call) };
      } catch (error) {
        return { groupId, ...groupFailure(error, call), topics: [] };
      }
    });
    return { groups: await Promise.all(groups) };
  },
);

/** Lets the queues of an unused share group begin again. */
export const alterShareGroupOffsetsHandler = kafkaHandler(
  alterShareGroupOffsetsApi,
  "manageQueue",
  async ({ groupId, topics }, call) => {
    try {
      await call.services.shareGroups.checkUnused(groupId, call);
    } catch (error) {
      return { ...groupFailure(error, call), responses: [] };
    }
    const responses = topics.map((topic) => resetTopic(groupId, topic, call));
    return { ...SUCCESS, responses: await Promise.all(responses) };
  },
);

/** Deletes queues of an unused share group. */
export const deleteShareGroupOffsetsHandler = kafkaHandler(
  deleteShareGroupOffsetsApi,
  "manageQueue",
  async ({ groupId, topics }, call) => {
    const { shareGroups } = call.services;
    try {
      await shareGroups.checkUnused(groupId, call);
      shareGroups.checkExists(groupId);
    } catch (error) {
      return { ...groupFailure(error, call), responses: [] };
    }
    const responses = distinct(topics.map(({ topicName }) => topicName)).map(async (topic) => {
      const outcome = await shareGroups.deleteQueue({ groupId, topic }, call).then(
        () => SUCCESS,
        (error: unknown) => leaderFailure(error, call),
      );
      return { ...topicToWire(topic, call), ...outcome };
    });
    return { ...SUCCESS, responses: await Promise.all(responses) };
  },
);

async function describeTopics({ groupId, topics }: AskedGroup, call: KafkaCall) {
  const { shareGroups, access } = call.services;
  const names = topics?.map(({ topicName }) => topicName) ?? "all";
  const queues = await shareGroups.describeQueues(groupId, names, call);
  const asked =
    topics ??
    queues.map(({ topic, partitionCount }) => ({
      topicName: topic,
      partitions: Array.from({ length: partitionCount }, (_, partition) => partition),
    }));
  return asked.map(({ topicName, partitions }) => {
    const denial = access.refusal(call.principal, "describeTopic", topicName);
    const outcome = denial === undefined ? SUCCESS : leaderFailure(denial, call);
    const queue = queues.find(({ topic }) => topic === topicName);
    const known = queue && offsetsByPartition(queue, call);
    return {
      ...topicToWire(topicName, call),
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        ...(known?.get(partitionIndex) ?? { ...NO_OFFSET, ...outcome }),
      })),
    };
  });
}

function offsetsByPartition(queue: QueueDetails, call: KafkaCall) {
  const offsets = new Map<number, ErrorFields & typeof NO_OFFSET>();
  for (const { partition, startOffset, leaderEpoch, counts } of queue.partitions) {
    // A dead letter is finished, as a rejected record is in Kafka.
    const lag = counts.waiting + counts.delayed + counts.locked + counts.retrying;
    offsets.set(partition, { ...SUCCESS, startOffset, leaderEpoch, lag });
  }
  for (const { partition, error } of queue.failures) {
    offsets.set(partition, { ...NO_OFFSET, ...leaderFailure(error, call) });
  }
  return offsets;
}

async function resetTopic(
  groupId: string,
  { topicName, partitions }: AlteredTopic,
  call: KafkaCall,
) {
  const offsets = partitions.map(({ partitionIndex, startOffset }) => {
    return { partition: partitionIndex, offset: startOffset };
  });
  const failures = await call.services.shareGroups
    .reset({ groupId, topic: topicName }, offsets, call)
    .catch((error: unknown) => offsets.map(({ partition }) => ({ partition, error })));
  const errors = new Map(failures.map(({ partition, error }) => [partition, error]));
  return {
    ...topicToWire(topicName, call),
    partitions: offsets.map(({ partition }) => ({
      partitionIndex: partition,
      ...(errors.has(partition) ? leaderFailure(errors.get(partition), call) : SUCCESS),
    })),
  };
}

function topicToWire(topicName: string, { services, principal }: KafkaCall) {
  const isVisible = services.access.allows(principal, "describeTopic", topicName);
  const topic = isVisible ? topicByName(services.metadata.image, topicName) : undefined;
  return { topicName, topicId: topic?.topicId ?? NO_UUID };
}
