import type { GroupNumber, Timers, TopicId } from "@stratalog/base";
import { type Group, memberCount, parsePartitionKey } from "@stratalog/groups";
import type { ClusterView } from "@stratalog/metadata";
import type { LeaderTable, KnownEnds, ReplicaRegistry } from "@stratalog/replicas";
import type { BrokerMetrics, Series } from "../telemetry/broker-metrics.ts";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";

/**
 * Clients can create groups, so the series need a limit. It is high because the alert is about
 * growth: it needs a group's series while the lag is still small.
 */
const LAGS_MAX = 5_000;
/** Offsets to parse in one iteration of the event loop. */
const OFFSETS_PER_TURN = 20_000;

/** A group's committed offsets in one topic. The two lists have the same order. */
interface TopicCommits {
  readonly topicId: TopicId;
  readonly topic: string;
  readonly partitions: number[];
  readonly offsets: number[];
}

/** A group's offsets are an immutable value, so those of an unused group are parsed only once. */
const parsedCommits = new WeakMap<Group["offsets"], readonly TopicCommits[]>();

/** Sources of the lags. */
export interface GroupLagDependencies {
  readonly view: Pick<ClusterView, "image">;
  readonly ends: Pick<KnownEnds, "refresh" | "endOf">;
  /** Consumer groups that this broker coordinates. */
  readonly groups: () => Iterable<Group>;
}

/** Sources of the metrics. */
export interface PartitionGaugeDependencies extends GroupLagDependencies {
  readonly replicas: ReplicaRegistry;
  readonly leaders: LeaderTable;
  readonly census: () => ReplicaCensus;
  readonly timers: Timers;
}

/** Adds metrics of partitions and groups; they are read on each scrape. */
export function addPartitionGauges(metrics: BrokerMetrics, deps: PartitionGaugeDependencies): void {
  const { census } = deps;
  metrics.addGauge({
    name: "partitions",
    help: "Partitions that have a replica on this broker.",
    read: () => census().partitions.length,
  });
  metrics.addGauge({
    name: "partitions_led",
    help: "Partitions that this broker leads.",
    read: () => census().ledCount,
  });
  metrics.addGauge({
    name: "partitions_off_preferred",
    help: "Partitions that this broker leads although another broker is the preferred leader.",
    read: () => census().offPreferredCount,
  });
  metrics.addGauge({
    name: "partitions_leaderless",
    help: "Partitions whose replica on this broker knows no leader.",
    read: () => census().leaderlessCount,
  });
  metrics.addGauge({
    name: "cluster_partitions_leaderless",
    help: "Partitions of the cluster for which this broker knows no leader.",
    read: () => census().leaderlessCount + leaderlessElsewhere(deps),
  });
  metrics.addLabelledGauge({
    name: "group_lag_records",
    help:
      "Consumer lag in records, by group and topic, of the groups that this broker coordinates. " +
      `Beyond ${LAGS_MAX} series, groups with members come first, and then the largest lags.`,
    labels: ["group", "topic"],
    read: () => groupLags(deps, () => new Promise((resolve) => deps.timers.endOfTurn(resolve))),
  });
}

/**
 * The lags of groups with members and then those of the others, each in descending order.
 * Partitions whose end is unknown are left out. `pause` lets other work run.
 */
export async function groupLags(
  { groups, view, ends }: GroupLagDependencies,
  pause?: () => Promise<void>,
): Promise<readonly Series<"group" | "topic">[]> {
  const all = [...groups()];
  let parsedCount = 0;
  for (const group of all) {
    if (parsedCommits.has(group.offsets)) continue;
    commitsOf(group);
    parsedCount += group.offsets.size;
    if (parsedCount < OFFSETS_PER_TURN) continue;
    parsedCount = 0;
    await pause?.();
  }
  const endsByTopic = await endsOf(all.flatMap(commitsOf), { view, ends });
  const [used, unused]: [Series<"group" | "topic">[], Series<"group" | "topic">[]] = [[], []];
  for (const group of all) {
    const lags = memberCount(group) > 0 ? used : unused;
    for (const commits of commitsOf(group)) {
      const value = lagOf(commits, endsByTopic.get(commits.topicId) ?? []);
      if (value === undefined) continue;
      lags.push({ labels: { group: group.groupId, topic: commits.topic }, value });
    }
  }
  const ranked = [used, unused].flatMap((lags) => lags.toSorted((a, b) => b.value - a.value));
  return ranked.slice(0, LAGS_MAX);
}

function commitsOf(group: Group): readonly TopicCommits[] {
  const known = parsedCommits.get(group.offsets);
  if (known !== undefined) return known;
  const byTopic = new Map<TopicId, TopicCommits>();
  group.offsets.forEach(({ topic, offset }, key) => {
    if (offset < 0) return;
    const { topicId, partition } = parsePartitionKey(key);
    let commits = byTopic.get(topicId);
    if (commits === undefined) {
      commits = { topicId, topic, partitions: [], offsets: [] };
      byTopic.set(topicId, commits);
    }
    commits.partitions.push(partition);
    commits.offsets.push(offset);
  });
  const parsed = [...byTopic.values()];
  parsedCommits.set(group.offsets, parsed);
  return parsed;
}

/** The ends of the partitions that have commits and still exist, by topic and partition. */
async function endsOf(
  all: readonly TopicCommits[],
  { view, ends }: Pick<GroupLagDependencies, "view" | "ends">,
): Promise<ReadonlyMap<TopicId, readonly (number | undefined)[]>> {
  const byTopic = new Map<TopicId, (GroupNumber | undefined)[]>();
  for (const { topicId, partitions } of all) {
    const existing = view.image.topics.get(topicId)?.partitions ?? [];
    const raftGroups = byTopic.get(topicId) ?? existing.map(() => undefined);
    byTopic.set(topicId, raftGroups);
    for (const partition of partitions) {
      if (partition < existing.length) raftGroups[partition] = existing[partition]?.group;
    }
  }
  await ends.refresh(new Set([...byTopic.values()].flat().filter((group) => group !== undefined)));
  const endOf = (group: GroupNumber | undefined) =>
    group === undefined ? group : ends.endOf(group);
  return new Map(Array.from(byTopic, ([topicId, raftGroups]) => [topicId, raftGroups.map(endOf)]));
}

/** Undefined when no partition's end is known. */
function lagOf(
  { partitions, offsets }: TopicCommits,
  ends: readonly (number | undefined)[],
): number | undefined {
  let lag: number | undefined;
  for (let at = 0; at < partitions.length; at++) {
    const end = ends[partitions[at] as number];
    if (end !== undefined) lag = (lag ?? 0) + Math.max(0, end - (offsets[at] as number));
  }
  return lag;
}

/** A partition whose brokers are all down has no replica left that could report it. */
function leaderlessElsewhere({ view, replicas, leaders }: PartitionGaugeDependencies): number {
  let count = 0;
  for (const { kind, partitions } of view.image.topics.values()) {
    if (kind !== "clients") continue;
    for (const { group } of partitions) {
      const isElsewhere = replicas.runningReplica(group) === undefined;
      if (isElsewhere && leaders.currentLeaderOf(group) === undefined) count++;
    }
  }
  return count;
}
