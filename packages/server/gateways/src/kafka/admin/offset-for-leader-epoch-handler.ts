import { KAFKA_ERRORS, offsetForLeaderEpochApi } from "@stratalog/kafka-protocol";
import { lookupErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";

/** Finds where leader epochs end. */
export const offsetForLeaderEpochHandler = kafkaHandler(
  offsetForLeaderEpochApi,
  "describeTopic",
  async (request, call) => {
    const topics = request.topics.map(async ({ topic, partitions }) => {
      const queries = partitions.map(({ partition, leaderEpoch, currentLeaderEpoch }) => ({
        topic,
        partition,
        epoch: leaderEpoch,
        leaderEpoch: currentLeaderEpoch,
      }));
      const answers = await call.services.offsets.endsOfEpochs(queries, call.principal);
      return {
        topic,
        partitions: answers.map((answer, at) => {
          const partition = partitions[at]?.partition ?? -1;
          if (!answer.ok) return { partition, errorCode: lookupErrorOf(answer.error, call) };
          const errorCode = KAFKA_ERRORS.NONE;
          if (answer.result === undefined) return { partition, errorCode };
          const { epoch, endOffset } = answer.result;
          return { partition, errorCode, leaderEpoch: epoch, endOffset };
        }),
      };
    });
    return { topics: await Promise.all(topics) };
  },
);
