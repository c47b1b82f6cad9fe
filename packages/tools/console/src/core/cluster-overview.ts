import type {
  DescribeReplicationResponse,
  GetMetadataResponse,
  LedPartition,
} from "@stratalog/protocol";
import { plural, totalOf } from "./count-text.ts";

export type ReplicaRole = "leader" | "follower" | "behind" | "away" | "electing";

export interface PartitionOverview {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly { readonly brokerId: number; readonly role: ReplicaRole }[];
  /** The leader's own report; undefined while no broker claims to lead. */
  readonly leaderState: (LedPartition & { readonly brokerId: number }) | undefined;
}

export interface TopicOverview {
  readonly name: string;
  readonly partitions: readonly PartitionOverview[];
}

/** The cluster at one moment, from the reports of all brokers. */
export interface ClusterOverview {
  readonly atMs: number;
  readonly controllerId: number | undefined;
  readonly brokers: readonly {
    readonly brokerId: number;
    readonly isUp: boolean;
    readonly leaderCount: number;
    readonly damagedCount: number;
    readonly isDiskFull: boolean;
    readonly failingCompactionCount: number;
    readonly isStoreFailing: boolean;
    /** The cluster's own groups that it leads and that have a replica out of sync. */
    readonly laggingInternalCount: number;
  }[];
  /** Signs of lost or endangered data, in the brokers' words. */
  readonly dangers: readonly string[];
  /** The brokers' other warnings. */
  readonly warnings: readonly string[];
  readonly topics: readonly TopicOverview[];
  /** By `partitionLabel`. */
  readonly partitions: ReadonlyMap<string, PartitionOverview>;
}

/** A difference between two overviews. */
export interface ClusterEvent {
  readonly atMs: number;
  readonly tone: "good" | "bad" | "plain";
  readonly text: string;
}

export function partitionLabel(of: { readonly topic: string; readonly partition: number }): string {
  return `${of.topic}/${of.partition}`;
}

export function isFullyReplicated({ replicas }: PartitionOverview): boolean {
  return replicas.every(({ role }) => role === "leader" || role === "follower");
}

/** A broker without a report is down. Of two that claim a partition, the later term leads. */
export function clusterOverview(
  metadata: GetMetadataResponse,
  reports: readonly DescribeReplicationResponse[],
  atMs: number,
): ClusterOverview {
  const reportOf = new Map(reports.map((report) => [report.answeringBrokerId, report]));
  const claims = new Map(
    [...reportOf]
      .flatMap(([brokerId, { partitions }]) => partitions.map((each) => ({ ...each, brokerId })))
      .sort((a, b) => a.leaderEpoch - b.leaderEpoch)
      .map((claim) => [partitionLabel(claim), claim]),
  );
  const topics = metadata.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partition, replicaIds }): PartitionOverview => {
      const place = { topic: name, partition };
      const leaderState = claims.get(partitionLabel(place));
      const replicas = replicaIds.map((brokerId) => {
        return { brokerId, role: reportOf.has(brokerId) ? roleOf(brokerId, leaderState) : "away" };
      });
      return { ...place, leaderState, replicas };
    }),
  }));
  const all = topics.flatMap((topic) => topic.partitions);
  const brokers = metadata.brokers.map(({ brokerId }) => ({
    brokerId,
    isUp: reportOf.has(brokerId),
    leaderCount: all.filter(({ leaderState }) => leaderState?.brokerId === brokerId).length,
    damagedCount: reportOf.get(brokerId)?.damagedReplicaCount ?? 0,
    isDiskFull: reportOf.get(brokerId)?.diskFull ?? false,
    failingCompactionCount: reportOf.get(brokerId)?.failingCompactionCount ?? 0,
    isStoreFailing: reportOf.get(brokerId)?.storeTrouble !== undefined,
    laggingInternalCount: reportOf.get(brokerId)?.underReplicatedInternal.length ?? 0,
  }));
  const partitions = new Map(all.map((each) => [partitionLabel(each), each]));
  const dangers = [...new Set(reports.flatMap((report) => report.dangers))];
  const warnings = [...new Set(reports.flatMap((report) => report.warnings))].filter(
    (warning) => !dangers.includes(warning),
  );
  const { controllerId } = metadata;
  return { atMs, controllerId, brokers, dangers, warnings, topics, partitions };
}

function roleOf(brokerId: number, leaderState: PartitionOverview["leaderState"]): ReplicaRole {
  if (leaderState === undefined) return "electing";
  if (leaderState.brokerId === brokerId) return "leader";
  const isInSync = leaderState.followers.some((each) => each.brokerId === brokerId && each.inSync);
  return isInSync ? "follower" : "behind";
}

interface Kept {
  readonly recordCount: number;
  /** Stands before the count. The offsets of a compacted topic are only an upper bound. */
  readonly countPrefix: "" | "≤ ";
  /** Each record counts once, whether it is on a disk, in the archive or in both. */
  readonly sizeBytes: number;
  /** What the leaders' replicas take on their disks. */
  readonly storedBytes: number;
  readonly compressionBacklogBytes: number;
}

/** What the partitions keep. Undefined while one has no leader: a smaller sum would look like a loss. */
export function keptBy(partitions: readonly PartitionOverview[]): Kept | undefined {
  const reports = partitions.flatMap(({ leaderState }) => leaderState ?? []);
  if (reports.length < partitions.length) return undefined;
  return {
    recordCount: totalOf(reports, (each) => each.highWatermark - each.logStartOffset),
    countPrefix: reports.some((each) => each.compacted) ? "≤ " : "",
    sizeBytes: totalOf(reports, historyBytes),
    storedBytes: totalOf(reports, (each) => each.storedBytes ?? 0),
    compressionBacklogBytes: totalOf(reports, (each) => each.compressionBacklogBytes),
  };
}

function historyBytes({ sizeBytes, archive }: LedPartition): number {
  if (!archive || archive.localStartOffset <= archive.startOffset) return sizeBytes;
  return Math.max(sizeBytes, (archive.archivedBytes ?? 0) + archive.pendingBytes);
}

/** Records per second that the partitions have taken between an earlier overview and `atMs`. */
export function recordRate(
  before: ClusterOverview,
  partitions: readonly PartitionOverview[],
  atMs: number,
): number {
  const count = totalOf(partitions, (now) => {
    const old = before.partitions.get(partitionLabel(now))?.leaderState;
    return old && now.leaderState && Math.max(0, now.leaderState.highWatermark - old.highWatermark);
  });
  return (1_000 * count) / Math.max(1, atMs - before.atMs);
}

/** What happened between two overviews, causes first. */
export function clusterEvents(
  before: ClusterOverview,
  now: ClusterOverview,
): readonly ClusterEvent[] {
  const events: ClusterEvent[] = [];
  const note = (tone: ClusterEvent["tone"], text: string): void =>
    void events.push({ atMs: now.atMs, tone, text });
  for (const { brokerId, isUp } of now.brokers) {
    if (before.brokers.find((old) => old.brokerId === brokerId)?.isUp === isUp) continue;
    note(isUp ? "good" : "bad", `Broker ${brokerId} ${isUp ? "is up" : "stopped responding"}`);
  }
  if (now.controllerId !== undefined && now.controllerId !== before.controllerId) {
    note("plain", `Broker ${now.controllerId} became the controller`);
  }
  const changed = [...now.partitions].filter(([label, { leaderState }]) => {
    return leaderState?.leaderEpoch !== before.partitions.get(label)?.leaderState?.leaderEpoch;
  });
  for (const leader of new Set(changed.map(([, { leaderState }]) => leaderState?.brokerId))) {
    const labels = changed
      .filter(([, { leaderState }]) => leaderState?.brokerId === leader)
      .map(([label]) => label);
    const which = labels.length > 4 ? plural(labels.length, "partition") : labels.join(", ");
    if (leader === undefined) note("bad", `No leader for ${which}`);
    else note("plain", `Broker ${leader} was elected to lead ${which}`);
  }
  return events;
}
