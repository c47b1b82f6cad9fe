import { CodedError } from "@stratalog/base";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { AdminCallOptions, BrokerDescription, ClusterDescription } from "./admin-types.ts";

/** A follower's replica, as its leader sees it. */
export interface FollowerDescription {
  /** The id of the broker. */
  readonly brokerId: number;
  /** How many committed batches the follower has not yet confirmed as written to disk. */
  readonly lagBatches: number;
  /**
   * True if the follower is reachable and has everything that was committed an election timeout
   * ago.
   */
  readonly isInSync: boolean;
}

/** The replication state of one partition. */
export interface PartitionReplication {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The id of the leading broker. */
  readonly leader: number;
  /** A number that increases with each new leader. */
  readonly leaderEpoch: number;
  /** The other replicas. */
  readonly followers: readonly FollowerDescription[];
}

/** The replication state of the cluster. */
export interface ReplicationDescription {
  /** The partitions whose leader responded. */
  readonly partitions: readonly PartitionReplication[];
  /** How many of those partitions have a replica that is not in sync. */
  readonly underReplicatedCount: number;
  /** The number of partitions for which no broker responded as the leader. */
  readonly leaderlessCount: number;
  /** The number of replicas that are offline because their files are damaged. */
  readonly damagedReplicaCount: number;
  /** The brokers that reject writes because their disk is full. */
  readonly fullBrokers?: readonly number[];
  /** The brokers on which compaction keeps failing. */
  readonly failingCompactions?: readonly { readonly brokerId: number; readonly logCount: number }[];
  /** The internal partitions, or "controller", that have a replica out of sync. */
  readonly underReplicatedInternal?: readonly string[];
  /**
   * Signs of data that the cluster has lost,
   * addresses that several brokers advertise, topics whose compaction does not advance,
   * certificates that could not be renewed, and certificates and tokens that expire soon.
   */
  readonly warnings?: readonly string[];
  /**
   * Those of the warnings that mean that data is lost or in danger, such as a damaged range without
   * a good copy. They need an operator, but do not make it unsafe to restart a broker.
   */
  readonly dangers?: readonly string[];
  /** The brokers that did not respond, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
}

interface Answer {
  readonly brokerId: number;
  readonly partitions: readonly PartitionReplication[];
  readonly damagedReplicaCount: number;
  readonly diskFull?: boolean;
  readonly failingCompactionCount?: number;
  readonly underReplicatedInternal?: readonly string[];
  readonly warnings?: readonly string[];
  readonly dangers?: readonly string[];
  readonly failure: CodedError | undefined;
}

/**
 * Asks all brokers of a described cluster at the same time. A broker without an answer does not
 * fail the call.
 */
export async function replicationOf(
  cluster: Cluster,
  { brokers, partitionCount }: ClusterDescription,
  options: AdminCallOptions & { readonly brokerTimeoutMs: number },
): Promise<ReplicationDescription> {
  const all = await Promise.all(brokers.map((broker) => ask(cluster, broker, options)));
  // Where brokers share an address, one of them may answer several times.
  const answered = all.filter(({ failure }) => failure === undefined);
  const answers = [...new Map(answered.map((answer) => [answer.brokerId, answer])).values()];
  const newest = new Map<string, PartitionReplication>();
  for (const partition of answers.flatMap(({ partitions }) => partitions)) {
    const key = `${partition.topic}/${partition.partition}`;
    // A deposed leader may still answer as the leader: the newest epoch counts.
    const other = newest.get(key);
    if (other === undefined || other.leaderEpoch < partition.leaderEpoch) {
      newest.set(key, partition);
    }
  }
  const partitions = [...newest.values()];
  const isShort = ({ followers }: PartitionReplication): boolean =>
    followers.some(({ isInSync }) => !isInSync);
  return {
    partitions,
    underReplicatedCount: partitions.filter(isShort).length,
    leaderlessCount: Math.max(0, partitionCount - partitions.length),
    damagedReplicaCount: answers.reduce((sum, each) => sum + each.damagedReplicaCount, 0),
    fullBrokers: answers
      .filter(({ diskFull }) => diskFull === true)
      .map(({ brokerId }) => brokerId),
    failingCompactions: answers.flatMap(({ brokerId, failingCompactionCount: logCount = 0 }) =>
      logCount === 0 ? [] : [{ brokerId, logCount }],
    ),
    underReplicatedInternal: [
      ...new Set(answers.flatMap((each) => each.underReplicatedInternal ?? [])),
    ],
    warnings: [...new Set(answers.flatMap((each) => each.warnings ?? []))],
    dangers: [...new Set(answers.flatMap((each) => each.dangers ?? []))],
    silentBrokers: all.flatMap(({ brokerId, failure }) =>
      failure === undefined ? [] : [{ brokerId, reason: failure.message }],
    ),
  };
}

async function ask(
  cluster: Cluster,
  { brokerId, address }: BrokerDescription,
  options: AdminCallOptions & { readonly brokerTimeoutMs: number },
): Promise<Answer> {
  const { brokerTimeoutMs: timeoutMs, signal } = options;
  try {
    const { host, port } = splitAddress(address);
    const connection = cluster.brokerAt(brokerId, host, port);
    const limits = { timeoutMs, signal };
    const answer = await connection.call("AdminService", "describeReplication", {}, limits);
    return {
      ...answer,
      brokerId: answer.answeringBrokerId,
      failure: undefined,
      partitions: answer.partitions.map(({ topic, partition, leaderEpoch, followers }) => ({
        topic,
        partition,
        leader: answer.answeringBrokerId,
        leaderEpoch,
        followers: followers.map(({ brokerId: follower, lagBatches, inSync }) => ({
          brokerId: follower,
          lagBatches,
          isInSync: inSync,
        })),
      })),
    };
  } catch (error) {
    cluster.scope.check(signal);
    if (isAccessError(error)) throw error;
    return { brokerId, partitions: [], damagedReplicaCount: 0, failure: CodedError.from(error) };
  }
}

/** The host and port of a broker's address. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const split = address.lastIndexOf(":");
  if (split < 0) return { host: "", port: 0 };
  const host = address.slice(0, split).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(split + 1)) };
}
