import { CodedError } from "@stratalog/base";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import { forgetLeader } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { retryUntil } from "../connection/retry-until.ts";

/** Batches from another log, for one partition of a topic that has `import.source` set. */
export interface BatchImport {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** The offset at which the partition must currently end. */
  readonly expectedOffset: bigint | number;
  /**
   * Complete batches in Kafka's RecordBatch v2 format, in ascending order of offsets. Each must
   * have records and no producer id. With a key index, every key must belong in this partition,
   * which the brokers do not check.
   */
  readonly batches: readonly Uint8Array[];
  /** The offset at which the partition ends after the import. */
  readonly nextOffset: bigint | number;
}

/** A retry is safe: after an attempt that stored something, the partition has another end. */
export async function importBatches(
  cluster: Cluster,
  range: BatchImport,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { topic, partition, batches } = range;
  const expectedOffset = fromPublicOffset(range.expectedOffset, "expectedOffset");
  const nextOffset = fromPublicOffset(range.nextOffset, "nextOffset");
  const leftMs = cluster.timeLeft();
  await retryUntil(cluster, { backoff: LEADER_BACKOFF, leftMs, signal }, async (attempt) => {
    if (attempt > 1) await cluster.refresh([topic], signal);
    const leader = await cluster.leader(topic, partition, { leftMs, signal });
    const request = { topic, partition, expectedOffset, batches, nextOffset };
    try {
      const limits = { timeoutMs: Math.max(1, leftMs()), signal };
      return {
        ok: true,
        value: await leader.call("ProduceService", "importBatches", request, limits),
      };
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (!error.retriable) throw error;
      forgetLeader(cluster, range, error);
      return { ok: false, error };
    }
  });
}
