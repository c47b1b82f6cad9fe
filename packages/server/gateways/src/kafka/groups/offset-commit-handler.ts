import { KAFKA_ERRORS, offsetCommitApi, offsetDeleteApi } from "@stratalog/kafka-protocol";
import { coordinatorErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";
import { allToWire, commitOf, outcomesToWire } from "./commit-fields.ts";

/** Stores how far a group has read. */
export const offsetCommitHandler = kafkaHandler(
  offsetCommitApi,
  "commitOffsets",
  async (request, call) => {
    const { topics } = request;
    try {
      const outcomes = await call.services.kafkaGroups.commitEach(commitOf(request), call);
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
