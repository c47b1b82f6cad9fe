// What the requests that commit or delete offsets have in common.
import { KAFKA_ERRORS, type offsetCommitApi, type RequestOf } from "@stratalog/kafka-protocol";
import type { CommitEach, OffsetOutcome } from "@stratalog/services";
import { groupErrorOf } from "../error-codes.ts";
import { memberIdentity } from "./member-fields.ts";

interface NamedTopic {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** The commit that a request asks for. */
export function commitOf(
  request: Omit<RequestOf<typeof offsetCommitApi>, "retentionTimeMs">,
): CommitEach {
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
  return { groupId, committer: { ...memberIdentity(request), generation }, offsets };
}

/** Answers each partition of a request with its own outcome. */
export function outcomesToWire(topics: readonly NamedTopic[], outcomes: readonly OffsetOutcome[]) {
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

/** Answers every partition of a request with one error. */
export function allToWire(topics: readonly NamedTopic[], errorCode: number) {
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
