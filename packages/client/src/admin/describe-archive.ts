import { CodedError } from "@stratalog/base";
import type { DescribeArchiveResponse, PartitionArchive as WireArchive } from "@stratalog/protocol";
import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listTopicOffsets } from "./all-partitions.ts";
import type {
  ArchiveDescription,
  DescribeArchiveOptions,
  DescribeTopicArchiveOptions,
  PartitionArchive,
  TopicArchive,
} from "./archive-types.ts";

const BROKER_TIMEOUT_MS = 2_000;

/** Asks all brokers at the same time. One without an answer does not fail the call. */
export async function describeArchive(
  cluster: Cluster,
  { topic, signal }: DescribeArchiveOptions,
): Promise<ArchiveDescription> {
  await cluster.refresh([], signal);
  const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
  const ask = async (brokerId: number) => {
    try {
      const broker = cluster.broker(brokerId);
      if (broker === undefined) throw new CodedError("BROKER_NOT_AVAILABLE", "it has no address");
      const answer = await broker.call("AdminService", "describeArchive", { topic }, limits);
      return { brokerId, answer };
    } catch (error) {
      cluster.scope.check(signal);
      return { brokerId, error: CodedError.from(error) };
    }
  };
  const brokerIds = cluster.cache.brokerIds().toSorted((a, b) => a - b);
  const outcomes = await Promise.all(brokerIds.map(ask));
  const answers = outcomes.flatMap(({ brokerId, answer }) =>
    answer ? { ...answer, brokerId } : [],
  );
  const failures = outcomes.flatMap(({ brokerId, error }) => (error ? { brokerId, error } : []));
  const refusal =
    failures.find(({ error }) => !error.retriable) ??
    (answers.length === 0 ? failures[0] : undefined);
  if (refusal !== undefined) throw refusal.error;
  return {
    brokers: answers.map(
      ({ brokerId, url, usable, trouble, answerMs, deleteDelayMs, needsDefault }) => {
        return {
          brokerId,
          url,
          isUsable: usable,
          trouble,
          answerMs,
          deleteDelayMs,
          ...(needsDefault && { needsDefault }),
        };
      },
    ),
    silentBrokers: failures.map(({ brokerId, error }) => ({ brokerId, reason: error.message })),
    topics: topicsOf(answers),
  };
}

/** Asks the leaders of a topic's partitions. */
export async function describeTopicArchive(
  cluster: Cluster,
  topic: string,
  { partitions, signal }: DescribeTopicArchiveOptions,
): Promise<readonly PartitionArchive[]> {
  const found = await listTopicOffsets(cluster, { topic, at: "earliest", partitions }, signal);
  return found.flatMap(({ partition, archive }) =>
    archive ? partitionArchive(partition, archive) : [],
  );
}

function topicsOf(answers: readonly DescribeArchiveResponse[]): readonly TopicArchive[] {
  const byName = new Map<string, DescribeArchiveResponse["topics"][number]>();
  for (const topic of answers.flatMap(({ topics }) => topics)) {
    const other = byName.get(topic.name) ?? { partitionCount: 0, led: [] };
    const partitionCount = Math.max(topic.partitionCount, other.partitionCount);
    byName.set(topic.name, { ...topic, partitionCount, led: [...other.led, ...topic.led] });
  }
  const topics = [...byName.values()].map(({ name, partitionCount, led }) => {
    // A deposed leader may still answer as the leader: the newest epoch counts.
    const sorted = led.toSorted(
      (a, b) => a.partition - b.partition || a.leaderEpoch - b.leaderEpoch,
    );
    const newest = new Map(sorted.map(({ partition, archive }) => [partition, archive]));
    const partitions = [...newest].flatMap(([partition, archive]) =>
      archive ? partitionArchive(partition, archive) : [],
    );
    return { name, partitionCount, partitions };
  });
  return topics.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function partitionArchive(partition: number, wire: WireArchive): PartitionArchive {
  const { localBytes, archivedBytes, pendingBytes, pendingMs, trouble } = wire;
  return publicResult({
    partition,
    startOffset: toPublicOffset(wire.startOffset),
    endOffset: toPublicOffset(wire.endOffset),
    localStartOffset: toPublicOffset(wire.localStartOffset),
    localBytes,
    archivedBytes,
    pendingBytes,
    pendingMs,
    isOverdue: wire.overdue,
    ...(wire.overdueReason !== undefined && { overdueReason: wire.overdueReason }),
    isPaused: wire.paused,
    isWhole: wire.whole,
    trouble,
  });
}
