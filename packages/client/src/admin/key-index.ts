import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";

/** The state of a topic's key index, as the leaders of its partitions report it. */
export interface KeyIndexDescription {
  /**
   * The state of the index. "failed" means that it was turned off again because of `misplacedKey`.
   */
  readonly state: "off" | "building" | "ready" | "failed";
  /** The share of the offsets that is indexed, from 0 to 1. */
  readonly fraction: number;
  /**
   * The size of the index on disk, including message ids, counting one replica of each partition.
   */
  readonly diskBytes: number;
  /** The memory that the index uses, in bytes. */
  readonly memoryBytes: number;
  /** A record that is not in the partition that the SDK would choose for its key. */
  readonly misplacedKey?: {
    /** The first 100 bytes of the key, as a string. */
    readonly key: string;
    readonly partition: number;
    readonly offset: bigint;
    readonly rightPartition: number;
  };
}

const STATES = {
  KEY_INDEX_STATE_UNSPECIFIED: "off",
  KEY_INDEX_STATE_BUILDING: "building",
  KEY_INDEX_STATE_READY: "ready",
  KEY_INDEX_STATE_FAILED: "failed",
} as const;

/** Asks any broker for the state, and the leaders for the figures. Those leave out a partition without one. */
export async function describeKeyIndex(
  cluster: Cluster,
  name: string,
  signal: AbortSignal | undefined,
): Promise<KeyIndexDescription> {
  const call = { service: "AdminService", method: "describeTopic", effect: "read" } as const;
  const { topic } = await cluster.callAny({ ...call, request: { name }, signal });
  const { keyIndex = "KEY_INDEX_STATE_UNSPECIFIED", misplacedKey, partitions = [] } = topic ?? {};
  const state = STATES[keyIndex];
  const at = "earliest" as const;
  const hasIds = topic?.config.some((entry) => entry.name === "message.id.window.ms") === true;
  const hasIndex = hasIds || state === "building" || state === "ready";
  const queries = partitions
    .filter(({ leaderId }) => hasIndex && leaderId !== undefined)
    .map(({ partition }) => ({ topic: name, partition, at }));
  let [indexedCount, count, diskBytes, memoryBytes] = [0, 0, 0, 0];
  for (const { offset: start, index } of await listOffsets(cluster, queries, signal)) {
    if (index === null) continue;
    indexedCount += Math.max(0, index.indexedOffset - start);
    count += Math.max(0, index.highWatermark - start);
    diskBytes += index.diskBytes;
    memoryBytes += index.memoryBytes;
  }
  const share = count === 0 ? Number(state === "ready") : indexedCount / count;
  const fraction = state === "off" || state === "failed" ? 0 : share;
  if (!misplacedKey) return { state, fraction, diskBytes, memoryBytes };
  const { key, partition, rightPartition } = misplacedKey;
  const offset = toPublicOffset(misplacedKey.offset);
  const misplaced = publicResult({ key, partition, offset, rightPartition });
  return { state, fraction, diskBytes, memoryBytes, misplacedKey: misplaced };
}
