import { accept, refuse, shape, type Shaped } from "@stratalog/base";
import { stayingBrokers } from "../broker-state.ts";
import { MOVED_KEYS_LEVEL } from "../feature-level.ts";
import type { MetadataImage } from "../image.ts";
import { REPARTITION_ADVICE } from "../moved-keys.ts";
import { placePartitions } from "../placement.ts";
import { refuseGrowthForQueues } from "../queue-requirements.ts";
import { wantsKeyIndex } from "../topic-config.ts";
import { changeableTopic } from "./change-topic.ts";
import type { ControllerContext, CommandResult } from "./command-result.ts";
import { PARTITIONS_PER_TOPIC_MAX, refuseNoLeader, refusePartitionTotal } from "./create-topic.ts";
import { namedReplicas, placementShape } from "./named-replicas.ts";
import { partitionImages } from "./partition-images.ts";

/**
 * Adds partitions to a topic. Keys may move, because a key's partition depends on the number of
 * partitions.
 */
export const addPartitionsShape = shape.object({
  name: shape.text,
  /** Refuses a later topic of the same name. */
  topicId: shape.optional(shape.text),
  /** The new total, larger than the current one. */
  partitionCount: shape.integer(),
  /** For the new partitions only. Absent: the controller chooses the brokers. */
  placement: shape.optional(placementShape),
  /** The broker has found records in the topic, or could not rule them out. */
  hasRecords: shape.optional(shape.flag),
});
export type AddPartitions = Shaped<typeof addPartitionsShape>;

/** The number of partitions before and after. */
export interface PartitionsAdded {
  readonly previousPartitionCount: number;
  readonly partitionCount: number;
}

/** Refuses a total that does not grow the topic, or that is above a limit. */
export function handleAddPartitions(
  image: MetadataImage,
  command: AddPartitions,
  context: ControllerContext,
): CommandResult<PartitionsAdded> {
  const { name, partitionCount, placement } = command;
  const topic = changeableTopic(image, name, command.topicId);
  if ("code" in topic) return topic;
  const previousPartitionCount = topic.partitions.length;
  if (partitionCount <= previousPartitionCount || partitionCount > PARTITIONS_PER_TOPIC_MAX) {
    return refuse(
      "INVALID_PARTITIONS",
      `topic ${name} has ${previousPartitionCount} partitions and can only grow, ` +
        `to at most ${PARTITIONS_PER_TOPIC_MAX}; ${partitionCount} is not possible`,
      { partitionCount: previousPartitionCount },
    );
  }
  if (wantsKeyIndex(topic.config)) {
    return refuse(
      "INVALID_PARTITIONS",
      `topic ${name} has a key index, and more partitions would move its keys to other ` +
        `partitions than their records. ${REPARTITION_ADVICE}`,
      { partitionCount: previousPartitionCount },
    );
  }
  const added = partitionCount - previousPartitionCount;
  const tooMany = refuseGrowthForQueues(topic) ?? refusePartitionTotal(image, added);
  if (tooMany !== undefined) return tooMany;
  const firstPartition = previousPartitionCount;
  const { replicationFactor } = topic;
  const wanted = { firstPartition, partitionCount: added, replicationFactor };
  const named = placement && namedReplicas(image, placement, wanted);
  if (named !== undefined && "code" in named) return named;
  const placed =
    named ??
    placePartitions({
      image,
      partitionCount: added,
      replicationFactor: Math.min(replicationFactor, stayingBrokers(image).length),
      existing: topic.partitions.map(({ replicas }) => replicas.map(({ brokerId }) => brokerId)),
      random: context.random,
    });
  if (placed === undefined) return refuseNoLeader();
  const partitions = partitionImages({
    image,
    placed,
    firstPartition,
    isPinned: named !== undefined,
  });
  const hasMovedKeys = command.hasRecords === true && image.featureLevel >= MOVED_KEYS_LEVEL;
  const growth = { topicId: topic.topicId, partitions, ...(hasMovedKeys && { hasMovedKeys }) };
  return accept([{ type: "partitions-added", ...growth }], {
    previousPartitionCount,
    partitionCount,
  });
}
