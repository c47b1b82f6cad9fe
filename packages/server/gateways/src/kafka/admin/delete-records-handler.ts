import { CodedError } from "@stratalog/base";
import { deleteRecordsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { lookupErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { limitedBy } from "./resource-calls.ts";

/** Stands for the end of the partition. */
const END = -1;

/** Deletes the first records of partitions. */
export const deleteRecordsHandler = kafkaHandler(
  deleteRecordsApi,
  "deleteRecords",
  async (request, call) => {
    const limited = limitedBy(call, request.timeoutMs);
    const named = request.topics.filter(({ partitions }) => partitions.length > 0);
    const topics = named.map(async ({ name, partitions }) => {
      const deletions = partitions.map(({ partitionIndex, offset }) => ({
        topic: name,
        partition: partitionIndex,
        before: offset === END ? ("end" as const) : offset,
      }));
      const answers = await call.services.offsets.deleteRecords(deletions, limited);
      return {
        name,
        partitions: answers.map((answer, at) => ({
          partitionIndex: partitions[at]?.partitionIndex ?? -1,
          lowWatermark: answer.ok ? answer.result : -1,
          errorCode: answer.ok ? KAFKA_ERRORS.NONE : errorCodeOf(answer.error, call),
        })),
      };
    });
    return { topics: await Promise.all(topics) };
  },
);

function errorCodeOf(error: unknown, call: KafkaCall): number {
  const isAgainstPolicy = CodedError.is(error) && "cleanupPolicy" in error.details;
  return isAgainstPolicy ? KAFKA_ERRORS.POLICY_VIOLATION : lookupErrorOf(error, call);
}
