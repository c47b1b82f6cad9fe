import {
  type GroupNumber,
  type GroupPlace,
  groupPlaceOf,
  type Lag,
  lagWithin,
  type OffsetBounds,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import { type Group, isReadFromFirst, memberCount, parsePartitionKey } from "@stratalog/groups";
import type { ClusterView } from "@stratalog/metadata";
import type { LeaderTable, KnownBounds, ReplicaRegistry } from "@stratalog/replicas";
import type { BrokerMetrics, Series } from "../telemetry/broker-metrics.ts";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";

/**
 * Clients can create groups, so the series need a limit. It is high because the alert is about
 * growth: it needs a group's series while the lag is still small.
 */
const LAGS_MAX = 5_000;
/** Offsets to parse in one iteration of the event loop. */
const OFFSETS_PER_TURN = 20_000;

/** Where a group goes on in the partitions of one topic. The two lists have the same order. */
interface TopicCommits {
  readonly topicId: TopicId;
  readonly topic: string;
  readonly partitions: number[];
  readonly places: GroupPlace[];
}

/** A group's offsets are an immutable value, so those of an unused group are parsed only once. */
const parsedCommits = new WeakMap<Group["offsets"], readonly TopicCommits[]>();

/** The sums over a group's partitions of one topic. */
interface TopicLag extends Lag {
  readonly labels: Series<"group" | "topic">["labels"];
}

/** Sources of the lags. */
export interface GroupLagDependencies {
  readonly view: Pick<ClusterView, "image">;
  readonly bounds: Pick<KnownBounds, "refresh" | "boundsOf">;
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
  addGroupGauges(metrics, deps);
}

function addGroupGauges(metrics: BrokerMetrics, deps: PartitionGaugeDependencies): void {
  const pause = () => new Promise<void>((resolve) => deps.timers.endOfTurn(resolve));
  // A scrape reads both gauges at once, and the leaders are asked only once for it.
  let reading: Promise<readonly TopicLag[]> | undefined;
  const read = (): Promise<readonly TopicLag[]> =>
    (reading ??= groupLags(deps, pause).finally(() => (reading = undefined)));
  metrics.addLabelledGauge({
    name: "group_lag_records",
    help:
      "Consumer lag in records, by group and topic, of the groups that this broker coordinates. " +
      `Beyond ${LAGS_MAX} series, groups with members come first, and then the largest lags.`,
    labels: ["group", "topic"],
    read: async () => (await read()).map(({ labels, lag }) => ({ labels, value: lag })),
  });
  metrics.addLabelledGauge({
    name: "group_missed_records",
    help:
      "Records after a group's committed offsets that were deleted before the group had read " +
      "them. Only groups and topics that have such records are listed.",
    labels: ["group", "topic"],
    read: async () =>
      (await read()).flatMap(({ labels, missed }) => (missed > 0 ? { labels, value: missed } : [])),
  });
}

/**
 * The lags of groups with members and then those of the others, each in descending order.
 * Partitions whose end is unknown are left out. `pause` lets other work run.
 */
export async function groupLags(
  { groups, view, bounds }: GroupLagDependencies,
  pause?: () => Promise<void>,
): Promise<readonly TopicLag[]> {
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
  const placed = all.map((group) => ({
    group,
    topics: commitsOf(group).map((commits) => withUncommitted(commits, group, view)),
  }));
  const everyTopic = placed.flatMap(({ topics }) => topics);
  const boundsByTopic = await boundsOf(everyTopic, { view, bounds });
  const [used, unused]: [TopicLag[], TopicLag[]] = [[], []];
  for (const { group, topics } of placed) {
    const lags = memberCount(group) > 0 ? used : unused;
    for (const commits of topics) {
      const sums = lagOf(commits, boundsByTopic.get(commits.topicId) ?? []);
      if (sums === undefined) continue;
      // A restore may have renamed the topic since the commit.
      const topic = view.image.topics.get(commits.topicId)?.name ?? commits.topic;
      lags.push({ labels: { group: group.groupId, topic }, ...sums });
    }
  }
  const behind = ({ lag, missed }: Lag): number => lag + missed;
  const ranked = [used, unused].flatMap((lags) => lags.toSorted((a, b) => behind(b) - behind(a)));
  return ranked.slice(0, LAGS_MAX);
}

function commitsOf(group: Group): readonly TopicCommits[] {
  const known = parsedCommits.get(group.offsets);
  if (known !== undefined) return known;
  const byTopic = new Map<TopicId, TopicCommits>();
  group.offsets.forEach((stored, key) => {
    const [{ topic }, place] = [stored, groupPlaceOf(stored)];
    if (place === undefined) return;
    const { topicId, partition } = parsePartitionKey(key);
    const commits = byTopic.getOrInsert(topicId, { topicId, topic, partitions: [], places: [] });
    commits.partitions.push(partition);
    commits.places.push(place);
  });
  const parsed = [...byTopic.values()];
  parsedCommits.set(group.offsets, parsed);
  return parsed;
}

/** Adds the partitions that the group will read from their first record, such as new ones. */
function withUncommitted(
  commits: TopicCommits,
  group: Group,
  { image }: GroupLagDependencies["view"],
): TopicCommits {
  const { topicId, partitions, places } = commits;
  const existing = image.topics.get(topicId)?.partitions ?? [];
  if (partitions.length >= existing.length) return commits;
  const uncommitted = new Set(existing.keys()).difference(new Set(partitions));
  const added = [...uncommitted].filter((each) => isReadFromFirst(group, topicId, each));
  const firsts = added.map((): GroupPlace => "first");
  return { ...commits, partitions: [...partitions, ...added], places: [...places, ...firsts] };
}

/** The bounds of the partitions that have commits and still exist, by topic and partition. */
async function boundsOf(
  all: readonly TopicCommits[],
  { view, bounds }: Pick<GroupLagDependencies, "view" | "bounds">,
): Promise<ReadonlyMap<TopicId, readonly (OffsetBounds | undefined)[]>> {
  const byTopic = new Map<TopicId, (GroupNumber | undefined)[]>();
  for (const { topicId, partitions } of all) {
    const existing = view.image.topics.get(topicId)?.partitions ?? [];
    const raftGroups = byTopic.getOrInsertComputed(topicId, () => existing.map(() => undefined));
    for (const partition of partitions) {
      if (partition < existing.length) raftGroups[partition] = existing[partition]?.group;
    }
  }
  await bounds.refresh(
    new Set([...byTopic.values()].flat().filter((group) => group !== undefined)),
  );
  const known = (group: GroupNumber | undefined) =>
    group === undefined ? group : bounds.boundsOf(group);
  return new Map(Array.from(byTopic, ([topicId, raftGroups]) => [topicId, raftGroups.map(known)]));
}

/** Undefined when no partition's bounds are known. */
function lagOf(
  { partitions, places }: TopicCommits,
  byPartition: readonly (OffsetBounds | undefined)[],
): Lag | undefined {
  let sums: { lag: number; missed: number } | undefined;
  for (let at = 0; at < partitions.length; at++) {
    const bounds = byPartition[partitions[at] as number];
    if (bounds === undefined) continue;
    const { lag, missed } = lagWithin(places[at] as GroupPlace, bounds);
    sums ??= { lag: 0, missed: 0 };
    sums.lag += lag;
    sums.missed += missed;
  }
  return sums;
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
