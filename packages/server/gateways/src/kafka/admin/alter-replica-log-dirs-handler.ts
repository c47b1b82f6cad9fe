import { alterReplicaLogDirsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { failure } from "./resource-calls.ts";

/**
 * Confirms this broker's one data directory, and refuses any other. The rollback plan that
 * kafka-reassign-partitions 4.4 prints names the directories, and would fail without this API.
 * Nothing changes, so the permission to describe the cluster is enough.
 */
export const alterReplicaLogDirsHandler = kafkaHandler(
  alterReplicaLogDirsApi,
  "describeCluster",
  async ({ dirs }, call) => {
    const errorOf = await directoryCheck(call);
    const results = dirs.flatMap(({ path, topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({
          partitionIndex,
          errorCode: errorOf(path),
        })),
      })),
    );
    return { results };
  },
);

/** Resolves with the function that gives the error code for a directory. */
async function directoryCheck(call: KafkaCall): Promise<(path: string) => number> {
  try {
    const { directory } = await call.services.broker.storedData([], call);
    return (path) => (path === directory ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.LOG_DIR_NOT_FOUND);
  } catch (error) {
    const { errorCode } = failure(error, call);
    return () => errorCode;
  }
}
