import { accept, type Done, shape, type Shaped } from "@stratalog/base";
import type { MetadataImage } from "../image.ts";
import { refuseBeforeUpgrade } from "./change-replicas.ts";
import { namedTopic } from "./change-topic.ts";
import type { CommandResult } from "./command-result.ts";
import { refuseConfig, refuseReplicationFactor } from "./create-topic.ts";

/**
 * Sets the replication factor of a topic, internal or not. The repair planner then adds or removes
 * the replicas of each partition.
 */
export const alterReplicationFactorShape = shape.object({
  name: shape.text,
  replicationFactor: shape.integer(),
});

/** Refuses a factor that the brokers or the topic's settings do not allow. */
export function handleAlterReplicationFactor(
  image: MetadataImage,
  { name, replicationFactor }: Shaped<typeof alterReplicationFactorShape>,
): CommandResult<Done> {
  const topic = namedTopic(image, name);
  if ("code" in topic) return topic;
  const wrong =
    refuseBeforeUpgrade(image) ??
    refuseReplicationFactor(image, replicationFactor) ??
    refuseConfig(topic.config, replicationFactor);
  if (wrong !== undefined) return wrong;
  const change = { topicIds: [topic.topicId], replicationFactor, growsWithCluster: false };
  return accept([{ type: "replication-factor-changed", ...change }], {});
}
