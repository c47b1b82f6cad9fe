import {
  type Backoff,
  type Clock,
  CodedError,
  type Random,
  retry,
  type Timers,
} from "@stratalog/base";
import { GROUPS_TOPIC } from "@stratalog/groups";
import {
  type ControllerCommand,
  isImporting,
  keyBoundFeature,
  MOVED_KEYS_LEVEL,
  REPARTITION_ADVICE,
  topicByName,
  type TopicImage,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { GroupStates } from "../ports/group-states.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";
import { topicHasRecords } from "./topic-has-records.ts";

const BACKOFF: Backoff = { firstMs: 10, maxMs: 200 };
/** A leader that is silent for longer may have a successor. */
const ANSWER_MS = 2_000;

type Growth = Extract<ControllerCommand, { readonly type: "add-partitions" }>;

interface Sources {
  readonly access: Access;
  readonly metadata: ClusterMetadata;
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly contents: PartitionContents;
  readonly groupStates: GroupStates;
  readonly random: Random;
  readonly clock: Clock;
  readonly timers: Timers;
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
  const groups = await groupsWithStates(sources, topic, deadlineMs);
  if (groups.length > 0) {
    dryRun(sources, command);
    const shown = groups.find((group) => access.allows(principal, "describeGroup", group));
    const message =
      `${shown === undefined ? "a group" : `group ${shown}`} keeps states of topic ${topic.name}, ` +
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

function groupsWithStates(
  { metadata, leaders, groupStates, clock, timers }: Sources,
  { name, topicId }: TopicImage,
  deadlineMs: number,
): Promise<readonly string[]> {
  const ask = async (): Promise<readonly string[]> => {
    const timeoutMs = Math.ceil(Math.max(1, Math.min(ANSWER_MS, deadlineMs - clock.monotonicMs())));
    const all = topicByName(metadata.image, GROUPS_TOPIC)?.partitions ?? [];
    const byLeader = Map.groupBy(all, ({ group }) => leaders.leaderOf(group)?.leader);
    const answers = await Promise.all(
      Array.from(byLeader, async ([leader, led]) => {
        if (leader === undefined) return undefined;
        const query = { topicId, partitions: led.map(({ partition }) => partition) };
        return await groupStates.findGroups(leader, query, { timeoutMs }).catch(() => undefined);
      }),
    );
    const groups = answers.flatMap((answer) => answer ?? []);
    if (groups.length > 0 || !answers.includes(undefined)) return groups;
    const message = `cannot tell whether a group keeps states of topic ${name}, because a coordinator is down`;
    throw new CodedError("COORDINATOR_NOT_AVAILABLE", message, { details: { topic: name } });
  };
  const deadline = { clock, atMs: deadlineMs };
  return retry(ask, { timers, backoff: BACKOFF, deadline, shouldRetry: () => true });
}
