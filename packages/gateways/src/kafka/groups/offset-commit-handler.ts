import { KAFKA_ERRORS, offsetCommitApi, offsetDeleteApi } from "@stratalog/kafka-protocol";
import type { OffsetOutcome } from "@stratalog/services";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";
import { memberIdentity } from "./member-fields.ts";

interface NamedTopic {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** Stores how far a group has read. */
export const offsetCommitHandler = kafkaHandler(
  offsetCommitApi,
  "commitOffsets",
  async (request, call) => {
    const { groupId, generationIdOrMemberEpoch: generation, topics } = request;
    const offsets = topics.flatMap(({ name, partitions }) =>
      partitions.map((partition) => ({
        topic: name,
        partition: partition.partitionIndex,
        offset: partition.committedOffset,
        ...(partition.committedLeaderEpoch < 0
          ? {}
          : { leaderEpoch: partition.committedLeaderEpoch }),
        metadata: partition.committedMetadata ?? "",
      })),
    );
    try {
      const commit = { groupId, committer: { ...memberIdentity(request), generation }, offsets };
      const outcomes = await call.services.kafkaGroups.commitEach(commit, call);
      return { topics: outcomesToWire(topics, outcomes) };
    } catch (error) {
      return { topics: allToWire(topics, coordinatorErrorOf(error, call)) };
    }
  },
);

/** Forgets a group's offsets in topics that no member reads. */
export const offsetDeleteHandler = kafkaHandler(
  offsetDeleteApi,
  "deleteOffsets",
  async (request, call) => {
    const { groupId, topics } = request;
    const wanted = topics.map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.map(({ partitionIndex }) => partitionIndex),
    }));
    try {
      const outcomes = await call.services.kafkaGroups.deleteOffsets(groupId, wanted, call);
      return { errorCode: KAFKA_ERRORS.NONE, topics: outcomesToWire(topics, outcomes) };
    } catch (error) {
      return { errorCode: coordinatorErrorOf(error, call), topics: [] };
    }
  },
);

function outcomesToWire(topics: readonly NamedTopic[], outcomes: readonly OffsetOutcome[]) {
  const codes = new Map(
    outcomes.map(({ topic, partition, refusal }) => [
      `${topic}:${partition}`,
      refusal === undefined ? KAFKA_ERRORS.NONE : groupErrorOf(refusal),
    ]),
  );
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({
      partitionIndex,
      errorCode: codes.get(`${name}:${partitionIndex}`) ?? KAFKA_ERRORS.UNKNOWN_SERVER_ERROR,
    })),
  }));
}

function allToWire(topics: readonly NamedTopic[], errorCode: number) {
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
