import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { FoundOffset } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listTopicOffsets } from "./all-partitions.ts";
import type { HoldingTransaction } from "./admin-types.ts";
import type { DescribeEndsOptions, PartitionEnds } from "./transaction-types.ts";

/** Asks the leaders of a topic's partitions where they end. */
export async function describeEnds(
  cluster: Cluster,
  topic: string,
  { partitions, signal }: DescribeEndsOptions,
): Promise<readonly PartitionEnds[]> {
  const found = await listTopicOffsets(cluster, { topic, at: "latest", partitions }, signal);
  return found.map((end) =>
    publicResult({
      topic,
      partition: end.partition,
      endOffset: toPublicOffset(end.offset),
      stableOffset: toPublicOffset(stableOffsetAt(end)),
      heldBy: holderAt(end),
      // The archive keeps neither aborted records nor a count of them.
      hasAborted:
        end.abortedTransactionCount > 0 ||
        (end.archive?.endOffset ?? 0) > (end.archive?.startOffset ?? 0),
    }),
  );
}

/** The stable offset in an answer for "latest". */
export function stableOffsetAt({ offset, stableOffset = offset }: FoundOffset): number {
  return Math.min(offset, stableOffset);
}

/** The transaction that holds readers below the end in an answer for "latest". */
export function holderAt(end: FoundOffset): HoldingTransaction | undefined {
  const offset = stableOffsetAt(end);
  if (end.openTransaction === null || offset === end.offset) return undefined;
  const { producerId, transactionalId, openedAtMs } = end.openTransaction;
  return publicResult({
    offset: toPublicOffset(offset),
    producerId,
    transactionalId: transactionalId === "" ? undefined : transactionalId,
    openedAtMs,
  });
}
