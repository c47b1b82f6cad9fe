import { accept, type Done, shape, type Shaped } from "@stratalog/base";
import { withoutDefaultBackup } from "../archive-topic-config.ts";
import type { MetadataImage } from "../image.ts";
import { namedTopic } from "./change-topic.ts";
import type { CommandResult } from "./command-result.ts";
import { refuseConfig, refuseReplicationFactor } from "./create-topic.ts";

/** Fields of the command. `name` is the name of a topic, internal or not. */
export const alterReplicationFactorShape = shape.object({
  name: shape.text,
  replicationFactor: shape.integer(),
});

/**
 * Sets a topic's replication factor. The repair planner then adds or removes replicas to match.
 *
 * Refuses a factor that the broker count or the topic's settings rule out.
 */
export function handleAlterReplicationFactor(
  image: MetadataImage,
  { name, replicationFactor }: Shaped<typeof alterReplicationFactorShape>,
): CommandResult<Done> {
  const topic = namedTopic(image, name);
  if ("code" in topic) return topic;
  const refusal =
    refuseReplicationFactor(image, replicationFactor) ??
    refuseConfig(withoutDefaultBackup(topic.config), replicationFactor);
  if (refusal !== undefined) return refusal;
  // `growsWithCluster` marks a default factor of 1, which rises to 3 when a third broker joins.
  // Clearing the mark keeps that automatic rise from overriding the factor set here.
  const change = { topicIds: [topic.topicId], replicationFactor, growsWithCluster: false };
  return accept([{ type: "replication-factor-changed", ...change }], {});
}
