import { keptSettings, type SettingDifference } from "./kept-settings.ts";
import type { SourceGroup, SourceQueue, SourceRange, SourceSetting } from "./source-info.ts";
import { obstacleOf, type TargetState } from "./topic-state.ts";

/** What both clusters say about one topic. */
export interface TopicInputs {
  readonly name: string;
  readonly ranges: readonly SourceRange[];
  readonly settings: readonly SourceSetting[];
  /** The size of one replica of each partition, or undefined if the source does not report it. */
  readonly sizeBytes: number | undefined;
  /** Whether the source remembers a transactional producer of the topic. */
  readonly hasTransactionalProducers: boolean;
  /** Whether the source's user may not read its records. */
  readonly isReadDenied: boolean;
  readonly state: TargetState;
  /** The replication factor in the target cluster. Undefined if there is a `refusal`. */
  readonly replicationFactor: number | undefined;
  /** Why the target cluster would refuse to create the topic. */
  readonly refusal: string | undefined;
}

/** An ACL of the source that no Stratalog permission can express. */
export interface UnequalAcl {
  readonly acl: string;
  readonly reason: string;
}

/** All that a plan is made from. */
export interface PlanInputs {
  readonly topics: readonly TopicInputs[];
  readonly groups: readonly SourceGroup[];
  readonly shareGroupIds: readonly string[];
  readonly queues: readonly SourceQueue[];
  readonly isFromStratalog: boolean;
  readonly allowsHiddenGroups: boolean;
  /** What the import needs and its user in the target lacks, such as "read on group billing". */
  readonly missingPermissions: readonly string[];
  /** Undefined when the source's user may not read the ACLs. */
  readonly acls: { readonly count: number; readonly unequal: readonly UnequalAcl[] } | undefined;
}

/** What an import would do with one topic. */
export interface TopicPlan
  extends Pick<TopicInputs, "name" | "state" | "sizeBytes" | "replicationFactor"> {
  readonly partitionCount: number;
  /** The number of offsets in all partitions, including offset gaps. */
  readonly offsetCount: number;
  /** Whether the source uses tiered storage for it. `sizeBytes` counts only the brokers' disks. */
  readonly isTiered: boolean;
  readonly transactions: "none" | "recent" | "open";
  readonly config: Readonly<Record<string, string>>;
  readonly differences: readonly SettingDifference[];
  /** Whether records expire by age. In the target, their age counts from the import. */
  readonly expiresByAge: boolean;
}

/** What an import would do, and what it cannot keep. */
export interface ImportPlan
  extends Omit<PlanInputs, "topics" | "groups" | "missingPermissions" | "allowsHiddenGroups"> {
  readonly topics: readonly TopicPlan[];
  readonly groups: readonly Pick<SourceGroup, "groupId" | "hasMembers">[];
  /** What would make the import fail. */
  readonly obstacles: readonly string[];
}

/** The topic settings that turn on tiered storage in Kafka, Confluent Platform and Redpanda. */
const TIERING_SETTINGS: ReadonlySet<string> = new Set([
  "remote.storage.enable",
  "confluent.tier.enable",
  "redpanda.remote.read",
  "redpanda.remote.write",
]);
const GROUP_ID = /^\P{Cc}{1,249}$/u;

/** Kafka requires the same permission for listing ACLs as for listing all groups. */
export const HIDDEN_GROUPS =
  "the source hides its ACLs, and therefore also any groups that its user may not describe: give " +
  "that user Describe on the cluster, or add --allow-hidden-groups to leave them behind";

/** Why a group cannot be copied; undefined when it can. */
export function groupObstacle({ groupId }: SourceGroup): string | undefined {
  if (GROUP_ID.test(groupId)) return undefined;
  const rule = "1 to 249 characters without control characters";
  return `group ${JSON.stringify(groupId)} needs a name of ${rule}: exclude it`;
}

/** Makes the plan. */
export function importPlanOf(all: PlanInputs): ImportPlan {
  const { missingPermissions, allowsHiddenGroups, ...inputs } = all;
  const ofTopics = inputs.topics.flatMap(({ name, state, refusal }) => {
    const obstacle = obstacleOf(state) ?? (refusal && `cannot be created: ${refusal}`);
    return obstacle === undefined ? [] : [`topic ${name} ${obstacle}`];
  });
  const unreadable = inputs.topics.filter(({ isReadDenied }) => isReadDenied);
  return {
    ...inputs,
    topics: inputs.topics.map(topicPlanOf),
    groups: inputs.groups.map(({ groupId, hasMembers }) => ({ groupId, hasMembers })),
    obstacles: [
      ...ofTopics,
      ...inputs.groups.flatMap((group) => groupObstacle(group) ?? []),
      ...(inputs.acls === undefined && !allowsHiddenGroups ? [HIDDEN_GROUPS] : []),
      ...unreadable.map(({ name }) => `the source's user needs Read on topic ${name}`),
      ...missingPermissions.map((permission) => `this cluster's user needs ${permission}`),
    ],
  };
}

function topicPlanOf(inputs: TopicInputs): TopicPlan {
  const { name, state, sizeBytes, ranges, replicationFactor } = inputs;
  const { config, differences } = keptSettings(inputs.settings, replicationFactor ?? 1);
  const isOpen = ranges.some(({ stableOffset, endOffset }) => stableOffset < endOffset);
  const ended = inputs.hasTransactionalProducers ? "recent" : "none";
  const deletes = (config["cleanup.policy"] ?? "delete").includes("delete");
  return {
    name,
    state,
    sizeBytes,
    replicationFactor,
    partitionCount: ranges.length,
    offsetCount: ranges.reduce((sum, range) => sum + range.endOffset - range.startOffset, 0),
    isTiered: inputs.settings.some(enablesTiering),
    transactions: isOpen ? "open" : ended,
    config,
    differences,
    expiresByAge: deletes && Number(config["retention.ms"] ?? -1) >= 0,
  };
}

function enablesTiering({ name, value }: SourceSetting): boolean {
  return TIERING_SETTINGS.has(name) && value.trim().toLowerCase() === "true";
}
