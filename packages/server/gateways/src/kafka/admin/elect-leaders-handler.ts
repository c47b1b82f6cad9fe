import { CodedError } from "@stratalog/base";
import { electLeadersApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { topicsByName } from "@stratalog/metadata";
import { type ElectionOutcome, isInternal } from "@stratalog/services";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { DONE, failure, limitedBy, type PartOutcome } from "./resource-calls.ts";

const ELECTION = { preferred: 0, unclean: 1 } as const;

interface WantedTopic {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** Gives partitions to their preferred leaders. No election is unclean: none loses a record. */
export const electLeadersHandler = kafkaHandler(
  electLeadersApi,
  "manageCluster",
  async ({ electionType, topicPartitions, timeoutMs }, call) => {
    const wanted = topicPartitions ?? allPartitions(call);
    try {
      const outcomes = await elect(electionType, wanted, limitedBy(call, timeoutMs));
      const results = resultsOf(wanted, (at) => outcomes[at] ?? DONE);
      if (topicPartitions !== null) return { replicaElectionResults: results };
      // For all partitions Kafka lists only those where there was something to do.
      const replicaElectionResults = results.map(({ topic, partitionResult }) => ({
        topic,
        partitionResult: partitionResult.filter(({ errorCode }) => {
          return errorCode !== KAFKA_ERRORS.ELECTION_NOT_NEEDED;
        }),
      }));
      return { replicaElectionResults };
    } catch (error) {
      const failed = failure(error, call);
      // Only what the request names is listed: its user may not be allowed to see the topics.
      const replicaElectionResults = resultsOf(topicPartitions ?? [], () => failed);
      return { errorCode: failed.errorCode, replicaElectionResults };
    }
  },
);

async function elect(
  electionType: number,
  wanted: readonly WantedTopic[],
  call: KafkaCall,
): Promise<readonly PartOutcome[]> {
  const { elections } = call.services;
  const names = wanted.flatMap(({ topic, partitions }) => {
    return partitions.map((partition) => ({ topic, partition }));
  });
  const toWire = (outcome: ElectionOutcome, impossible: number): PartOutcome => {
    switch (outcome.type) {
      case "elected":
        return DONE;
      case "not-needed":
        return { errorCode: KAFKA_ERRORS.ELECTION_NOT_NEEDED, errorMessage: null };
      case "not-possible":
        return { errorCode: impossible, errorMessage: outcome.reason };
      case "failed":
        return failure(outcome.error, call);
    }
  };
  if (electionType === ELECTION.preferred) {
    const outcomes = await elections.electPreferred(names, call);
    return outcomes.map((one) => toWire(one, KAFKA_ERRORS.PREFERRED_LEADER_NOT_AVAILABLE));
  }
  if (electionType === ELECTION.unclean) {
    const outcomes = elections.electAny(names, call);
    return outcomes.map((one) => toWire(one, KAFKA_ERRORS.ELIGIBLE_LEADERS_NOT_AVAILABLE));
  }
  throw new CodedError("INVALID_REQUEST", `there is no election type ${electionType}`);
}

/** `outcomeAt` takes the position of a partition among those of all topics. */
function resultsOf(wanted: readonly WantedTopic[], outcomeAt: (at: number) => PartOutcome) {
  let at = 0;
  return wanted.map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => ({ partitionId, ...outcomeAt(at++) })),
  }));
}

function allPartitions({ services }: KafkaCall): readonly WantedTopic[] {
  return topicsByName(services.metadata.image)
    .filter((topic) => !isInternal(topic))
    .map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.map(({ partition }) => partition),
    }));
}
