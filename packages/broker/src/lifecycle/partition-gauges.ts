import type { GroupNumber } from "@stratalog/base";
import { type Group, parsePartitionKey } from "@stratalog/groups";
import type { ClusterView } from "@stratalog/metadata";
import type { LeaderTable, KnownEnds, ReplicaRegistry } from "@stratalog/replicas";
import type { BrokerMetrics, Series } from "../telemetry/broker-metrics.ts";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";

/**
 * Clients can create groups, so the series need a limit. It is high because the alert is about
 * growth: it needs a group's series while the lag is still smaller than that of abandoned groups.
 */
const LAGS_MAX = 5_000;

/** Sources of the lags. */
export interface GroupLagParts {
  readonly view: Pick<ClusterView, "image">;
  readonly ends: Pick<KnownEnds, "refresh" | "endOf">;
  /** Consumer groups that this broker coordinates. */
  readonly groups: () => Iterable<Group>;
}

/** Sources of the metrics. */
export interface PartitionGaugeParts extends GroupLagParts {
  readonly replicas: ReplicaRegistry;
  readonly leaders: LeaderTable;
  readonly census: () => ReplicaCensus;
}

/** Adds metrics of partitions and groups; they are read on each scrape. */
export function addPartitionGauges(metrics: BrokerMetrics, parts: PartitionGaugeParts): void {
  const { census } = parts;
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
    read: () => census().leaderlessCount + leaderlessElsewhere(parts),
  });
  metrics.addLabelledGauge({
    name: "group_lag_records",
    help:
      `Consumer lag in records, by group and topic, for the ${LAGS_MAX} largest lags of the ` +
      "groups that this broker coordinates.",
    labels: ["group", "topic"],
    read: () => groupLags(parts),
  });
}

/** The largest lags, in descending order. Partitions whose end is unknown are left out. */
export async function groupLags({
  groups,
  view,
  ends,
}: GroupLagParts): Promise<readonly Series<"group" | "topic">[]> {
  const commits = Array.from(groups(), (group) => [group.groupId, commitsOf(group, view)] as const);
  const partitions = new Set<GroupNumber>();
  for (const [, own] of commits) for (const { raftGroup } of own) partitions.add(raftGroup);
  await ends.refresh(partitions);
  const lags: Series<"group" | "topic">[] = [];
  for (const [group, own] of commits) {
    const byTopic = new Map<string, number>();
    for (const { topic, raftGroup, offset } of own) {
      const end = ends.endOf(raftGroup);
      if (end === undefined) continue;
      byTopic.set(topic, (byTopic.get(topic) ?? 0) + Math.max(0, end - offset));
    }
    for (const [topic, value] of byTopic) lags.push({ labels: { group, topic }, value });
  }
  return lags.toSorted((a, b) => b.value - a.value).slice(0, LAGS_MAX);
}

/** A group's committed offsets in the partitions that still exist. */
function commitsOf({ offsets }: Group, { image }: GroupLagParts["view"]) {
  const commits: { topic: string; raftGroup: GroupNumber; offset: number }[] = [];
  for (const [key, { topic, offset }] of offsets) {
    const { topicId, partition } = parsePartitionKey(key);
    const raftGroup = image.topics.get(topicId)?.partitions[partition]?.group;
    if (raftGroup !== undefined && offset >= 0) commits.push({ topic, raftGroup, offset });
  }
  return commits;
}

/** A partition whose brokers are all down has no replica left that could report it. */
function leaderlessElsewhere({ view, replicas, leaders }: PartitionGaugeParts): number {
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
