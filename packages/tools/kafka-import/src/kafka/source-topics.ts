// Requests about the source's topics. Callers are responsible for retries.
import { CodedError, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import {
  describeConfigsApi,
  describeLogDirsApi,
  describeProducersApi,
  listOffsetsApi,
} from "@stratalog/kafka-protocol";
import { importError } from "../core/import-error.ts";
import {
  labelOf,
  type SourcePartition,
  type SourceRange,
  type SourceSetting,
  type SourceTopic,
} from "../core/source-info.ts";
import { checkErrorCode } from "./kafka-failure.ts";
import type { SourceCluster } from "./source-cluster.ts";

/** Kafka's number for `read_committed`. */
export const READ_COMMITTED = 1;
const READ_UNCOMMITTED = 0;
const [EARLIEST, LATEST] = [-2, -1];
const TOPIC_RESOURCE = 2;
const ORIGINS: Readonly<Record<number, SourceSetting["origin"]>> = { 1: "topic", 5: "default" };

/** The error for a partition that cannot be asked now. */
export function leaderless(partition: Pick<SourcePartition, "topic" | "partition">): CodedError {
  const message = `${labelOf(partition)} of the source has no leader`;
  return importError("LEADER_NOT_AVAILABLE", message);
}

/** The offsets of partitions, by their labels. */
export async function sourceRanges(
  source: SourceCluster,
  partitions: readonly SourcePartition[],
): Promise<ReadonlyMap<string, SourceRange>> {
  const ranges = new Map<string, SourceRange>();
  await atLeaders(partitions, async (leaderId, byTopic) => {
    const ask = async (timestamp: number, isolationLevel: number) => {
      const topics = byTopic.map(([name, some]) => ({
        name,
        partitions: some.map(({ partition, leaderEpoch }) => {
          return { partitionIndex: partition, currentLeaderEpoch: leaderEpoch, timestamp };
        }),
      }));
      const request = { replicaId: -1, isolationLevel, topics };
      const answer = await source.call(leaderId, listOffsetsApi, request, { min: 2 });
      const offsets = new Map<string, number>();
      for (const { name: topic, partitions: found } of answer.topics) {
        for (const { partitionIndex: partition, errorCode, offset } of found) {
          const label = labelOf({ topic, partition });
          checkErrorCode(errorCode, `to report the offsets of ${label}`);
          offsets.set(label, offset);
        }
      }
      return (label: string): number => {
        const offset = offsets.get(label) ?? -1;
        if (offset >= 0) return offset;
        throw importError("OFFSET_NOT_AVAILABLE", `the source reports no offset of ${label}`);
      };
    };
    // Asking in this order keeps start <= stable <= end, even while the partition grows.
    const start = await ask(EARLIEST, READ_UNCOMMITTED);
    const stable = await ask(LATEST, READ_COMMITTED);
    const end = await ask(LATEST, READ_UNCOMMITTED);
    for (const label of byTopic.flatMap(([, some]) => some.map(labelOf))) {
      const startOffset = start(label);
      const stableOffset = Math.max(startOffset, stable(label));
      ranges.set(label, { startOffset, stableOffset, endOffset: end(label) });
    }
  });
  return ranges;
}

/** Returns a topic's effective settings. Inherited ones come from the broker that is asked. */
export async function sourceSettings(
  source: SourceCluster,
  topic: SourceTopic,
): Promise<readonly SourceSetting[]> {
  const leaderId = topic.partitions.find((each) => each.leaderId >= 0)?.leaderId;
  if (leaderId === undefined) throw leaderless({ topic: topic.name, partition: 0 });
  const resource = { resourceType: TOPIC_RESOURCE, resourceName: topic.name };
  const request = { resources: [{ ...resource, configurationKeys: null }] };
  const { results } = await source.call(leaderId, describeConfigsApi, request);
  return results.flatMap(({ errorCode, configs }) => {
    checkErrorCode(errorCode, `to report the settings of ${topic.name} (DescribeConfigs)`);
    return configs.flatMap(({ name, value, configSource }) =>
      value === null ? [] : [{ name, value, origin: ORIGINS[configSource] ?? "broker" }],
    );
  });
}

/** Returns each topic's bytes on its leaders' disks. Empty if the source does not report them. */
export async function sourceSizes(
  source: SourceCluster,
  partitions: readonly SourcePartition[],
): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  const asking = atLeaders(partitions, async (leaderId, byTopic) => {
    const topics = byTopic.map(([topic, some]) => ({ topic, partitions: numbersOf(some) }));
    const { errorCode, results } = await source.call(leaderId, describeLogDirsApi, { topics });
    checkErrorCode(errorCode, "to report its sizes");
    for (const { name, partitions: replicas } of results.flatMap((each) => each.topics)) {
      for (const { partitionSize, isFutureKey } of replicas) {
        if (!isFutureKey) sizes.set(name, (sizes.get(name) ?? 0) + partitionSize);
      }
    }
  });
  await asking.catch(ignoreRefusal);
  return sizes;
}

/** The topics that remember a transactional producer; Kafka does so for a day, from 2.8 on. */
export async function transactionalTopics(
  source: SourceCluster,
  partitions: readonly SourcePartition[],
): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  const asking = atLeaders(partitions, async (leaderId, byTopic) => {
    const topics = byTopic.map(([name, some]) => ({ name, partitionIndexes: numbersOf(some) }));
    const answer = await source.call(leaderId, describeProducersApi, { topics });
    for (const { name, partitions: described } of answer.topics) {
      for (const { coordinatorEpoch, producerId } of described.flatMap((p) => p.activeProducers)) {
        // Kafka sets a coordinator epoch once it has seen a transaction marker. Stratalog uses a
        // range of ids.
        if (coordinatorEpoch >= 0 || producerId >= TRANSACTIONAL_PRODUCER_ID_MIN) names.add(name);
      }
    }
  });
  await asking.catch(ignoreRefusal);
  return names;
}

/** Swallows a denied or unsupported request, for information that an import can do without. */
export function ignoreRefusal(error: unknown): undefined {
  const { code } = CodedError.from(error);
  if (code !== "ACCESS_DENIED" && code !== "UNSUPPORTED_VERSION") throw error;
  return undefined;
}

type ByTopic = readonly (readonly [string, readonly SourcePartition[]])[];

async function atLeaders(
  partitions: readonly SourcePartition[],
  ask: (leaderId: number, byTopic: ByTopic) => Promise<void>,
): Promise<void> {
  const orphan = partitions.find(({ leaderId }) => leaderId < 0);
  if (orphan !== undefined) throw leaderless(orphan);
  const byLeader = [...Map.groupBy(partitions, ({ leaderId }) => leaderId)];
  await Promise.all(
    byLeader.map(([id, ofLeader]) => ask(id, [...Map.groupBy(ofLeader, ({ topic }) => topic)])),
  );
}

function numbersOf(partitions: readonly SourcePartition[]): readonly number[] {
  return partitions.map(({ partition }) => partition);
}
