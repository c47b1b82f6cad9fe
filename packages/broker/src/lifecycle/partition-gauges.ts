import { type Group, parsePartitionKey } from "@stratalog/groups";
import type { ReplicaRegistry } from "@stratalog/replicas";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";

/** Lag is exported per consumer group and topic, but only for this many largest lags. */
const LAGS_MAX = 100;

/** Sources of the metrics. */
export interface PartitionGaugeParts {
  readonly replicas: ReplicaRegistry;
  /** Consumer groups that this broker coordinates. */
  groups(): Iterable<Group>;
}

/** Records of a topic that a group has not consumed yet. */
interface GroupLag {
  readonly group: string;
  readonly topic: string;
  readonly records: number;
}

/** Adds metrics of partitions and groups; they are read on each scrape. */
export function addPartitionGauges(metrics: BrokerMetrics, parts: PartitionGaugeParts): void {
  const { replicas } = parts;
  metrics.addGauge({
    name: "partitions",
    help: "Partitions that have a replica on this broker.",
    read: () => countOf(replicas, () => true),
  });
  metrics.addGauge({
    name: "partitions_led",
    help: "Partitions that this broker leads.",
    read: () => countOf(replicas, (group) => group.role === "leader"),
  });
  metrics.addGauge({
    name: "partitions_off_preferred",
    help: "Partitions that this broker leads although another broker is the preferred leader.",
    read: () => countOf(replicas, (group, isPreferred) => group.role === "leader" && !isPreferred),
  });
  metrics.addGauge({
    name: "partitions_leaderless",
    help: "Partitions whose replica on this broker knows no leader.",
    read: () => countOf(replicas, (group) => (group.leader ?? 0) === 0),
  });
  metrics.addLabelledGauge({
    name: "group_lag_records",
    help:
      `Consumer lag in records, by group and topic, for the ${LAGS_MAX} largest lags of the ` +
      "groups that this broker coordinates. Only partitions with a replica on this broker " +
      "count.",
    labels: ["group", "topic"],
    read: () =>
      groupLags(parts).map(({ group, topic, records }) => ({
        labels: { group, topic },
        value: records,
      })),
  });
}

/** The largest lags, in descending order. */
export function groupLags({ groups, replicas }: GroupLagParts): readonly GroupLag[] {
  const lags: GroupLag[] = [];
  for (const { groupId, offsets } of groups()) {
    const byTopic = new Map<string, number>();
    for (const [key, { topic, offset }] of offsets) {
      const place = replicas.lookup(topic, parsePartitionKey(key).partition);
      if (place.kind !== "local" || offset < 0) continue;
      const records = Math.max(0, place.replica.highWatermark - offset);
      byTopic.set(topic, (byTopic.get(topic) ?? 0) + records);
    }
    for (const [topic, records] of byTopic) lags.push({ group: groupId, topic, records });
  }
  return lags.toSorted((a, b) => b.records - a.records).slice(0, LAGS_MAX);
}

/** Sources of the lags. */
export interface GroupLagParts extends Pick<PartitionGaugeParts, "groups"> {
  readonly replicas: Pick<ReplicaRegistry, "lookup">;
}

/** Counts the non-internal partitions that run here and whose Raft group passes a test. */
function countOf(
  replicas: ReplicaRegistry,
  isCounted: (
    group: { readonly role: string; readonly leader: number | undefined },
    isPreferred: boolean,
  ) => boolean,
): number {
  let count = 0;
  for (const { replica, group, wanted } of replicas.running()) {
    if (replica.service === undefined) continue;
    const isPreferred = wanted.partition.replicas[0]?.brokerId === wanted.self.brokerId;
    if (isCounted(group, isPreferred)) count++;
  }
  return count;
}
