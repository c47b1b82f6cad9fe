import { createPartitionsApi } from "@stratalog/kafka-protocol";
import { kafkaHandler } from "../handler.ts";
import { answerEach, failure, outcomeOf, limitedBy } from "./resource-calls.ts";

/** Adds partitions to topics. */
export const createPartitionsHandler = kafkaHandler(
  createPartitionsApi,
  "alterTopic",
  async (request, call) => {
    const limited = limitedBy(call, request.timeoutMs);
    const results = await answerEach(request.topics, {
      key: ({ name }) => name,
      refuse: ({ name }, error) => {
        const { principal, services } = call;
        services.topicRefusals.log({ action: "grow", topic: name, principal }, error);
        return { name, ...failure(error, call) };
      },
      answer: async ({ name, count, assignments }) => {
        const growth = {
          name,
          partitionCount: count,
          placement: assignments?.map(({ brokerIds }) => brokerIds),
          isDryRun: request.validateOnly,
        };
        const grown = call.services.topics.addPartitions(growth, limited);
        return { name, ...(await outcomeOf(grown, call)) };
      },
    });
    return { results };
  },
);
