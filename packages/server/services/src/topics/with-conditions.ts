import { type ControllerCommand, LEVEL, type TopicConfigOverrides } from "@stratalog/metadata";
import { dryRun } from "../cluster/dry-run.ts";

type TopicCommand = Extract<ControllerCommand, { type: "add-partitions" | "alter-topic-config" }>;

/** What a topic must be like for a change to go ahead. */
export interface TopicConditions {
  readonly topicId?: string;
  /** For a change of settings: the topic's own values, with "" for a setting that it has not set. */
  readonly expected?: TopicConfigOverrides;
}

/**
 * A command with the conditions that its caller has set. Until the cluster is upgraded, the
 * controller may not know them, so this broker checks them against its own metadata instead.
 */
export function withConditions<Command extends TopicCommand>(
  options: Parameters<typeof dryRun>[0],
  command: Command,
  conditions: TopicConditions | undefined,
): Command {
  if (conditions === undefined) return command;
  const guarded = { ...command, ...conditions };
  if (options.metadata.image.featureLevel >= LEVEL.topicConditions) return guarded;
  dryRun(options, guarded);
  return command;
}
