import { CodedError } from "@stratalog/base";
import { isAccessError } from "../../core/access-errors.ts";
import type { Cluster } from "../cluster.ts";
import type { AdminCallOptions, BrokerDescription, ClusterDescription } from "./admin-types.ts";

/** A follower's replica, as its leader sees it. */
export interface FollowerDescription {
  readonly brokerId: number;
  /** Committed batches that it has not confirmed as stored on disk. */
  readonly lagBatches: number;
  /** Whether it is reachable and has what was committed an election timeout ago. */
  readonly isInSync: boolean;
}

/** The replication state of one partition. */
export interface PartitionReplication {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly followers: readonly FollowerDescription[];
}

/** The replication state of the cluster. */
export interface ReplicationDescription {
  /** Partitions with a leader that answered. */
  readonly partitions: readonly PartitionReplication[];
  /** How many of those have a replica that is not in sync. */
  readonly underReplicatedCount: number;
  /** Partitions for which no broker answered as the leader. */
  readonly leaderlessCount: number;
  /** Replicas that their brokers keep closed because their files are damaged. */
  readonly damagedReplicaCount: number;
  /** Brokers whose disk refuses producers. Brokers before 0.3.0 report none of these three. */
  readonly fullBrokers?: readonly number[];
  /** Brokers with logs whose compaction fails round after round. */
  readonly failingCompactions?: readonly { readonly brokerId: number; readonly logCount: number }[];
  /** The cluster's own groups with a replica out of sync: "controller", or internal partitions. */
  readonly underReplicatedInternal?: readonly string[];
  /** Brokers that gave no answer, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
}

interface Answer {
  readonly brokerId: number;
  readonly partitions: readonly PartitionReplication[];
  readonly damagedReplicaCount: number;
  readonly diskFull?: boolean;
  readonly failingCompactionCount?: number;
  readonly underReplicatedInternal?: readonly string[];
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
  const answers = await Promise.all(brokers.map((broker) => ask(cluster, broker, options)));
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
    silentBrokers: answers.flatMap(({ brokerId, failure }) =>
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
      brokerId,
      failure: undefined,
      partitions: answer.partitions.map(({ topic, partition, leaderEpoch, followers }) => ({
        topic,
        partition,
        leader: brokerId,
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

function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const split = address.lastIndexOf(":");
  if (split < 0) return { host: "", port: 0 };
  const host = address.slice(0, split).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(split + 1)) };
}
