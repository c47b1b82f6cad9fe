import {
  alterPartitionReassignmentsApi,
  KAFKA_ERRORS,
  listPartitionReassignmentsApi,
} from "@stratalog/kafka-protocol";
import type { PartitionImage } from "@stratalog/metadata";
import { partitionView } from "@stratalog/services";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { answerEach, DONE, failure, limitedBy, type PartOutcome } from "./resource-calls.ts";

const NOT_MOVING: PartOutcome = {
  errorCode: KAFKA_ERRORS.NO_REASSIGNMENT_IN_PROGRESS,
  errorMessage: "the partition is not moving",
};

/** Lists the partitions whose replicas change, for whatever reason. */
export const listPartitionReassignmentsHandler = kafkaHandler(
  listPartitionReassignmentsApi,
  "describeCluster",
  (request, call) => {
    const asked = new Map(
      request.topics?.map((topic) => [topic.name, new Set(topic.partitionIndexes)]),
    );
    try {
      call.services.access.demand(call.principal, "describeCluster");
      const topics = call.services.cluster.routing("all", call).topics.flatMap((answer) => {
        const { name } = answer;
        const partitions = ("topic" in answer ? answer.topic.partitions : [])
          .filter(({ partition }) => request.topics === null || asked.get(name)?.has(partition))
          .flatMap(reassignmentOf);
        return partitions.length === 0 ? [] : [{ name, partitions }];
      });
      return { ...DONE, topics };
    } catch (error) {
      return { ...failure(error, call), topics: [] };
    }
  },
);

/** Begins and cancels moves; the replication factor stays. */
export const alterPartitionReassignmentsHandler = kafkaHandler(
  alterPartitionReassignmentsApi,
  "manageCluster",
  async (request, call) => {
    const { access } = call.services;
    // Each move checks the right too, but Kafka's clients expect one denial for the whole request.
    if (!access.allows(call.principal, "manageCluster")) {
      return {
        ...failure(access.refusal(call.principal, "manageCluster", "move"), call),
        responses: [],
      };
    }
    const limited = limitedBy(call, request.timeoutMs);
    const responses = [];
    for (const { name, partitions: requested } of request.topics) {
      const partitions = await answerEach(requested, {
        key: ({ partitionIndex }) => `${name}/${partitionIndex}`,
        refuse: ({ partitionIndex }, error) => ({ partitionIndex, ...failure(error, call) }),
        answer: async ({ partitionIndex, replicas }) => ({
          partitionIndex,
          ...(await reassign({ topic: name, partition: partitionIndex }, replicas, limited)),
        }),
      });
      responses.push({ name, partitions });
    }
    return { ...DONE, responses };
  },
);

/** Moves a partition to `brokers`; null cancels its move. */
async function reassign(
  place: { readonly topic: string; readonly partition: number },
  brokers: readonly number[] | null,
  call: KafkaCall,
): Promise<PartOutcome> {
  const { repairs } = call.services;
  if (brokers !== null && (brokers.length === 0 || new Set(brokers).size < brokers.length)) {
    const errorMessage = "a partition needs replicas, each on a broker of its own";
    call.logRefusal(errorMessage);
    return { errorCode: KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT, errorMessage };
  }
  try {
    if (brokers === null) return (await repairs.cancelMove(place, call)) ? DONE : NOT_MOVING;
    await repairs.move({ ...place, brokers, isDryRun: false }, call);
    return DONE;
  } catch (error) {
    return failure(error, call);
  }
}

/** A partition's move, or [] without one. Kafka lists target replicas before those to remove. */
function reassignmentOf(partition: PartitionImage) {
  const { move, replicaIds } = partitionView(partition, undefined);
  if (move === undefined) return [];
  const removingReplicas = replicaIds.filter((id) => !move.afterIds.includes(id));
  return {
    partitionIndex: partition.partition,
    replicas: [...move.afterIds, ...removingReplicas],
    addingReplicas: move.afterIds.filter((id) => !move.beforeIds.includes(id)),
    removingReplicas,
  };
}
