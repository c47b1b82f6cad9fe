import { CodedError, type Random } from "@stratalog/base";
import {
  type ControllerCommand,
  isImporting,
  keyBoundFeature,
  MOVED_KEYS_LEVEL,
  REPARTITION_ADVICE,
  topicByName,
} from "@stratalog/metadata";
import type { Call } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";
import { groupsWithStates, groupText, type StatesSources } from "./groups-with-states.ts";
import { topicHasRecords } from "./topic-has-records.ts";

type Growth = Extract<ControllerCommand, { readonly type: "add-partitions" }>;

interface Sources extends StatesSources {
  readonly metadata: ClusterMetadata;
  readonly contents: PartitionContents;
  readonly random: Random;
}

/**
 * Refuses more partitions where moved keys would break a feature or stop a transform, and returns
 * the command for the controller. That knows neither a topic's records nor the groups' offsets, so
 * this broker asks their leaders until `deadlineMs`.
 */
export async function checkGrowth(
  sources: Sources,
  command: Growth,
  { principal, deadlineMs }: Pick<Call, "principal"> & { readonly deadlineMs: number },
): Promise<Growth> {
  const { access, metadata, clock } = sources;
  const topic = topicByName(metadata.image, command.name);
  if (topic === undefined || isImporting(topic.config)) return command;
  const details = { partitionCount: topic.partitions.length };
  const feature = keyBoundFeature(topic);
  if (feature !== undefined) {
    // The controller's refusals come first, because they hold for an empty topic too.
    dryRun(sources, command);
    if (await topicHasRecords(sources, topic, deadlineMs)) {
      const message = `topic ${topic.name} has records and ${feature}. ${REPARTITION_ADVICE}`;
      throw new CodedError("INVALID_PARTITIONS", message, { details });
    }
  }
  if (metadata.image.featureLevel < MOVED_KEYS_LEVEL) return command;
  const groups = await groupsWithStates(sources, topic, { deadlineMs, isStore: false });
  if (groups.length > 0) {
    dryRun(sources, command);
    const message =
      `${groupText(access, principal, groups)} keeps states of topic ${topic.name}, ` +
      "and more partitions would stop its transform for good. If that no longer runs, delete the " +
      `group first. ${REPARTITION_ADVICE}`;
    throw new CodedError("INVALID_PARTITIONS", message, { details });
  }
  // A partition without a leader need not prevent the growth, so it counts as one with records
  // after half of the time that is left.
  const soonMs = (clock.monotonicMs() + deadlineMs) / 2;
  const hasRecords =
    feature === undefined && (await topicHasRecords(sources, topic, soonMs).catch(() => true));
  return hasRecords ? { ...command, hasRecords } : command;
}
