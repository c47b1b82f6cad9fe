import { CodedError } from "@stratalog/base";
import type {
  DescribeTopicSizesResponse,
  ReplicaSize,
  TopicReplicaSizes,
} from "@stratalog/protocol";
import type { Cluster } from "../connection/cluster.ts";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { BrokerDescription } from "./admin-types.ts";
import { splitAddress } from "./replication.ts";
import type { TopicSize, TopicSizeOnBroker, TopicSizes, TopicSizesOptions } from "./size-types.ts";

const BROKER_TIMEOUT_MS = 2_000;

type Totals = Omit<ReplicaSize, "partition" | "isCompressionPaused" | "compressionPauseReason">;

interface Silence {
  readonly brokerId: number;
  readonly failure: CodedError;
}

/** What one broker has of a topic. */
interface Share extends TopicReplicaSizes {
  readonly brokerId: number;
}

/** Asks all brokers at the same time, and adds up their answers. Rejects only if none answers. */
export async function topicSizesOf(
  cluster: Cluster,
  brokers: readonly BrokerDescription[],
  options: TopicSizesOptions,
): Promise<TopicSizes> {
  const all = await Promise.all(brokers.map((broker) => ask(cluster, broker, options)));
  const answers = all.flatMap((each) => ("failure" in each ? [] : each));
  const silences = all.flatMap((each) => ("failure" in each ? each : []));
  // An empty list would claim that the cluster has no topics.
  if (answers.length === 0 && silences[0] !== undefined) throw silences[0].failure;
  // Topics are matched by id, because a broker may still have a deleted topic of the same name.
  const sharesById = new Map<string, [Share, ...Share[]]>();
  for (const { answeringBrokerId: brokerId, topics } of answers) {
    for (const topic of topics) {
      const share = { ...topic, brokerId };
      const shares = sharesById.get(topic.topicId);
      if (shares === undefined) sharesById.set(topic.topicId, [share]);
      else shares.push(share);
    }
  }
  return {
    topics: Array.from(sharesById.values(), addUp).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    silentBrokers: silences.map(({ brokerId, failure }) => ({ brokerId, reason: failure.message })),
    ...(answers.some(({ hasHiddenTopics }) => hasHiddenTopics) && { hasHiddenTopics: true }),
  };
}

function addUp(shares: readonly [Share, ...Share[]]): TopicSize {
  const [{ name, topicId }] = shares;
  const replicas = shares.flatMap((share) => share.replicas);
  const largest = new Map<number, ReplicaSize>();
  for (const replica of replicas) {
    const { partition, sizeBytes } = replica;
    if (sizeBytes > (largest.get(partition)?.sizeBytes ?? 0)) largest.set(partition, replica);
  }
  const all = totalsOf(replicas);
  return {
    name,
    topicId,
    sizeBytes: totalsOf([...largest.values()]).sizeBytes,
    replicatedSizeBytes: all.sizeBytes,
    storedBytes: all.storedBytes,
    compressionBacklogBytes: all.compressionBacklogBytes,
    brokers: shares
      .filter((share) => share.replicas.length > 0)
      .map((share) => ({
        brokerId: share.brokerId,
        ...totalsOf(share.replicas),
        ...pauseOf(share.replicas),
      })),
    isComplete: shares.every(({ clusterReplicaCount }) => replicas.length >= clusterReplicaCount),
  };
}

function pauseOf(replicas: readonly ReplicaSize[]): Partial<TopicSizeOnBroker> {
  const paused = replicas.filter((each) => each.isCompressionPaused);
  if (paused.length === 0) return {};
  const reason = [...new Set(paused.map((each) => each.compressionPauseReason))].join(", and ");
  return { isCompressionPaused: true, ...(reason !== "" && { compressionPauseReason: reason }) };
}

function totalsOf(replicas: readonly ReplicaSize[]): Totals {
  const totalOf = (field: keyof Totals): number =>
    replicas.reduce((sum, replica) => sum + replica[field], 0);
  return {
    sizeBytes: totalOf("sizeBytes"),
    storedBytes: totalOf("storedBytes"),
    compressionBacklogBytes: totalOf("compressionBacklogBytes"),
  };
}

async function ask(
  cluster: Cluster,
  { brokerId, address }: BrokerDescription,
  { prefix, includeInternal, signal }: TopicSizesOptions,
): Promise<DescribeTopicSizesResponse | Silence> {
  try {
    const { host, port } = splitAddress(address);
    const connection = cluster.brokerAt(brokerId, host, port);
    const request = { prefix, includeInternal };
    const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
    const answer = await connection.call("AdminService", "describeTopicSizes", request, limits);
    if (answer.answeringBrokerId === brokerId) return answer;
    // Where brokers share an address, the replicas of one would otherwise count several times.
    throw new CodedError("BROKER_NOT_AVAILABLE", `another broker answers at ${address}`);
  } catch (error) {
    cluster.scope.check(signal);
    if (isAccessError(error)) throw error;
    return { brokerId, failure: CodedError.from(error) };
  }
}
