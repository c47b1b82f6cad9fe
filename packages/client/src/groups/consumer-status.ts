import { CodedError } from "@stratalog/base";
import { publicResult } from "../core/public-result.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Feed } from "../fetch/feed.ts";
import type { PartitionOwner } from "./partition-owner.ts";

/** What a consumer is doing, for a readiness probe. */
export interface ConsumerStatus {
  /**
   * The consumer is "connecting" until it has first joined its group, or with `assign` reached a
   * leader. It is "disconnected" while it tries to get back to its coordinator, or reaches no
   * leader of its partitions. It is "closed" once it has begun to close, and after an error has
   * ended its loop or run. "closed" outranks "disconnected", which outranks "paused".
   */
  readonly state: "connecting" | "running" | "paused" | "disconnected" | "closed";
  /**
   * The last error that affected the connection or ended reading. It is undefined while the
   * consumer is running or paused.
   */
  readonly error: Error | undefined;
  /**
   * Only while states of a transform are due to expire, and wait for the transform in front. It has
   * that group, and the error if its progress cannot be read, as without the permission `describe`.
   */
  readonly waitingFor?: { readonly group: string; readonly error: Error | undefined } | undefined;
}

/** What the status follows from. */
interface StatusInputs {
  readonly cluster: Cluster;
  readonly owner: PartitionOwner;
  readonly feeds: readonly Feed[];
  readonly hasFixedPartitions: boolean;
  readonly isClosing: boolean;
  readonly isPaused: boolean;
  /** The error that has ended the last loop or run, unless another one has begun. */
  readonly failure: Error | undefined;
}

/** Derives the status on demand, so that reading records pays nothing for it. */
export function consumerStatus(inputs: StatusInputs): ConsumerStatus {
  const { cluster, owner, feeds, failure } = inputs;
  const waitingFor = owner.transform?.waitingFor;
  const status = (state: ConsumerStatus["state"], error?: Error): ConsumerStatus =>
    publicResult({ state, error, ...(waitingFor && { waitingFor }) });
  if (inputs.isClosing || failure !== undefined) return status("closed", failure);
  // A paused partition has no subscription, so it tells nothing about its leader.
  const fetching = feeds.filter(({ state }) => state === "unrouted" || state === "subscribed");
  const errors = fetching.map((feed) => feedError(cluster, feed));
  const leaderError = errors.includes(undefined) ? undefined : errors[0];
  const error = owner.groupError ?? leaderError;
  const awaitsLeader =
    inputs.hasFixedPartitions && fetching.length > 0 && !feeds.some((feed) => feed.isConfirmed);
  if (!owner.hasStarted || awaitsLeader) return status("connecting", error);
  if (error !== undefined) return status("disconnected", error);
  return status(inputs.isPaused ? "paused" : "running");
}

/** Why a feed is not read. One without a known leader makes no attempt, and has no error itself. */
export function feedError({ cache }: Cluster, feed: Feed): CodedError | undefined {
  const { topic, partition, lastError } = feed;
  if (lastError !== undefined) return lastError;
  if (feed.state !== "unrouted" || cache.topic(topic) === undefined) return undefined;
  if (cache.leader(topic, partition) !== undefined) return undefined;
  const message = `${partitionName(feed)} has no leader: are most of its brokers running?`;
  return new CodedError("LEADER_NOT_AVAILABLE", message, { details: { topic, partition } });
}
