import type { PlannedOperation } from "@stratalog/access";
import { basisAfterRestore, CodedError, formatBytes } from "@stratalog/base";
import type { ArchivedTopic, RestoreReport } from "@stratalog/broker";
import { type ImportTarget, SOURCE_SETTING } from "@stratalog/kafka-import";
import {
  checkReplicaMinimum,
  erasureMsOf,
  hasLostEvents,
  isProtected,
  keyIndexState,
  type ScheduleImage,
  schedulesOf,
  type TopicConfigOverrides,
  type TopicImage,
  wantsKeyIndex,
  withoutDefaultBackup,
} from "@stratalog/metadata";
import { faultsOf, timeText } from "../cluster/cluster-restore.ts";
import { formatCounted } from "../output/figures.ts";
import type { RestoreTopicOptions } from "./restore-topic-options.ts";

/** What the restore of one topic creates. */
export interface TopicRestorePlan {
  readonly name: string;
  /** Undefined for the cluster's default. */
  readonly replicationFactor: number | undefined;
  readonly config: TopicConfigOverrides;
  readonly partitions: RestoreReport["partitions"];
  readonly groups: readonly Parameters<ImportTarget["commitGroup"]>[0][];
  readonly queues: readonly RestoredQueue[];
}

/** A queue with its jobs and schedules. */
export type RestoredQueue = ArchivedTopic["queues"][number] & {
  readonly schedules: readonly ScheduleImage[];
};

/** Both are set, because the brokers' defaults could delete the records again. */
const NO_RETENTION = { "retention.ms": "-1", "retention.bytes": "-1" };
/** These would delete records, pause the new backup, or describe work on the former topic. */
const LEFT_OUT = new Set([
  "remote.log.copy.disable",
  "leader.replication.throttled.replicas",
  "follower.replication.throttled.replicas",
  "restored.from",
  "imported.from",
  SOURCE_SETTING,
]);

/**
 * A topic under its own name gets all its groups and queues. A copy gets only the chosen groups,
 * because the original may still have them. Throws INVALID_REQUEST for an unknown group.
 */
export function planTopicRestore(
  { topic, ranges, groups, queues }: ArchivedTopic,
  options: Pick<RestoreTopicOptions, "as" | "group" | "replicationFactor">,
): TopicRestorePlan {
  const { as: name = topic.name, group: wanted = [] } = options;
  const known = groups.map(({ groupId }) => groupId);
  const unknown = wanted.find((groupId) => groupId !== "*" && !known.includes(groupId));
  if (unknown !== undefined) {
    const problem = `the backup has no offsets of group ${unknown} in ${topic.name}`;
    const others = known.length > 0 ? `, only of ${known.join(", ")}` : "";
    throw new CodedError("INVALID_REQUEST", problem + others);
  }
  const formerFactor = topic.growsWithCluster === true ? undefined : topic.replicationFactor;
  const replicationFactor = options.replicationFactor ?? formerFactor;
  const isCopy = name !== topic.name;
  const takesAll = !isCopy || wanted.includes("*");
  const chosen = groups.filter(({ groupId }) => takesAll || wanted.includes(groupId));
  const schedules = [...schedulesOf(topic).byKey.values()];
  return {
    name,
    replicationFactor,
    config: restoredSettings(topic, name, replicationFactor ?? 1),
    partitions: ranges.map((range, partition) => ({ topic: name, partition, ...range })),
    groups: chosen.map(({ groupId, offsets }) => ({
      groupId,
      offsets: ranges.map((range, partition) => {
        // Without an offset, the group would start at the partition's end by default.
        const { offset = 0, metadata = "" } =
          offsets.find((one) => one.partition === partition) ?? {};
        // New records reuse the offsets of those that were never uploaded, and must not be skipped.
        const within = Math.min(Math.max(offset, range.startOffset), range.endOffset);
        const basis = basisAfterRestore(metadata, range.endOffset);
        return { topic: name, partition, offset: within, metadata: basis || metadata };
      }),
    })),
    queues: (isCopy ? [] : queues).map((one) => {
      return { ...one, schedules: schedules.filter(({ queue }) => queue === one.queue.number) };
    }),
  };
}

function restoredSettings(
  topic: TopicImage,
  newName: string,
  replicationFactor: number,
): TopicConfigOverrides {
  const kept = Object.entries(withoutDefaultBackup(topic.config)).filter(([name, value]) => {
    // Only a finished build has checked that every key is in its partition.
    if (name === "index.keys") return keyIndexState(topic) !== "building";
    // A copy under another name may be meant for a copy of the event topic.
    if (name === "snapshots.of") return newName === topic.name;
    // A queue that is created on a copy would delete its records.
    if (name === "remove.done") return newName === topic.name;
    const problem = checkReplicaMinimum({ [name]: value }, replicationFactor);
    return problem === undefined && !LEFT_OUT.has(name);
  });
  return { ...Object.fromEntries(kept), ...NO_RETENTION };
}

/** What the restore needs permissions for. */
export function plannedOperations(plan: TopicRestorePlan): readonly PlannedOperation[] {
  const { name, groups, queues } = plan;
  const operations: PlannedOperation[] = [{ operation: "importRecords", name }];
  // Committing an offset and managing a queue need the permission to read their topic.
  if (groups.length + queues.length > 0) operations.push({ operation: "fetch", name });
  for (const { groupId } of groups) operations.push({ operation: "commitOffsets", name: groupId });
  for (const { queue, schedules } of queues) {
    operations.push({ operation: "manageQueue", name: queue.name });
    if (schedules.length > 0) operations.push({ operation: "produce", name });
  }
  return operations;
}

/** What the operator must know about a plan besides its offsets. */
export function planNotes(archived: ArchivedTopic, plan: TopicRestorePlan): readonly string[] {
  const { topic, clusterId, metadataAtMs, damagedBackups, lifetimes } = archived;
  const { name, partitions, config } = plan;
  const list = (what: string, items: readonly string[]): string | false =>
    items.length > 0 && `${what}: ${items.join(", ")}`;
  const settings = (isKept: boolean): readonly string[] =>
    Object.entries(withoutDefaultBackup(topic.config))
      .filter(([setting, value]) => (config[setting] === value) === isKept)
      .map((entry) => entry.join("="));
  const restored = plan.groups.map(({ groupId }) => groupId);
  const sizeBytes = partitions.reduce((sum, one) => sum + (one.plainBytes ?? one.downloadBytes), 0);
  const size = partitions.some(({ plainBytes }) => plainBytes !== undefined)
    ? `about ${formatBytes(sizeBytes)} before replication and compression`
    : `${formatBytes(sizeBytes)} before replication`;
  const notes = [
    `topic ${topic.name} of cluster ${clusterId} as of ${timeText(metadataAtMs)}: ${size}`,
    list("newer backups that are damaged and were skipped", damagedBackups),
    ...partitions.flatMap((one) => faultsOf(`${name}/${one.partition}`, one)),
    partitions.some(({ startOffset }) => startOffset > 0) &&
      "earlier offsets were deleted: an earlier --at gets them back only within remote.backup.retention.ms",
    partitions.some((start) => hasLostEvents(config, start)) &&
      `its entities may lack events, and cannot be read until you set a retention or run \`strata stream accept-loss ${name}\``,
    list("settings", settings(true)),
    list("settings that are not restored", settings(false)),
    `${name} has no retention until you set one`,
    `${name} gets a new origin: earlier cursors are refused, and views are rebuilt, or ask for acceptSnapshot`,
    erasureMsOf(config) !== undefined &&
      "an erasure in the restored topic does not reach the original or its archive, nor the reverse",
    ...plan.queues.map(queueNote),
    plan.queues.length < archived.queues.length && "a copy gets no queues or schedules",
    list("groups whose offsets are restored", restored),
    ...firstRecordNotes(archived, plan),
    list("groups whose offsets a copy gets only with --group", groupsLeftOut(archived, plan)),
    archived.groups.length === 0 && "the backup has no offsets of groups in this topic",
    archived.isPartial &&
      `warning: at that time, ${topic.name} was an unfinished restore, which may lack records: use the topic and --at of that restore`,
    lifetimes.length > 1 &&
      `warning: several topics have had this name, and --at chooses one: ${lifetimes.join(", or ")}`,
  ];
  return notes.filter((note) => note !== false);
}

function queueNote({ queue, jobs, pendingCount, schedules }: RestoredQueue): string {
  const deadCount = jobs.flatMap(({ dead }) => dead).reduce((sum, { count }) => sum + count, 0);
  const parts = [
    `${formatCounted(pendingCount, "job")} to run`,
    deadCount > 0 && formatCounted(deadCount, "dead job"),
    schedules.length > 0 && formatCounted(schedules.length, "schedule"),
    queue.isPaused && "paused",
    queue.keepResultsMs !== undefined && "without its earlier results",
  ];
  return `queue ${queue.name} is restored: ${parts.filter((part) => part !== false).join(", ")}`;
}

/** A group that began at the end, and never committed in a partition, now gets its older records. */
function firstRecordNotes({ groups }: ArchivedTopic, plan: TopicRestorePlan): readonly string[] {
  const restored = new Set(plan.groups.map(({ groupId }) => groupId));
  const withRecords = plan.partitions
    .filter(({ startOffset, endOffset }) => startOffset < endOffset)
    .map(({ partition }) => partition);
  return groups
    .filter(({ groupId }) => restored.has(groupId))
    .flatMap(({ groupId, offsets }) => {
      const committed = new Set(offsets.map(({ partition }) => partition));
      const others = withRecords.filter((partition) => !committed.has(partition));
      if (others.length === 0) return [];
      const where = `${others.length === 1 ? "partition" : "partitions"} ${others.join(", ")}`;
      return `group ${groupId} had no offset in ${where}, and starts at the first record there`;
    });
}

function groupsLeftOut({ groups }: ArchivedTopic, plan: TopicRestorePlan): readonly string[] {
  const restored = new Set(plan.groups.map(({ groupId }) => groupId));
  return groups.map(({ groupId }) => groupId).filter((id) => !restored.has(id));
}

/** The commands that give the restored topic the retention of the original. */
export function retentionAdvice(
  { topic }: ArchivedTopic,
  plan: TopicRestorePlan,
): readonly string[] {
  const former = Object.keys(NO_RETENTION).flatMap((name) => {
    const value = topic.config[name];
    if (value === undefined) return wantsKeyIndex(plan.config) ? [] : `--reset ${name}`;
    return Number(value) < 0 ? [] : `--set ${name}=${value}`;
  });
  if (former.length === 0) return [];
  // Without --yes, the question would take the next pasted line as its answer.
  const shortening = `${former.join(" ")} --yes`;
  const changes = isProtected(plan.config)
    ? ["--set deletion.protection=false", shortening, "--set deletion.protection=true"]
    : [shortening];
  return [
    "to set the former retention, which deletes any records beyond it, run:",
    ...changes.map((change) => `  strata topic alter ${plan.name} ${change}`),
  ];
}
