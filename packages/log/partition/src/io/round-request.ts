import type { Semaphore } from "@stratalog/base";
import type { CleaningPace, CleaningRequest, CompactionFilter } from "@stratalog/log-store";
import { TRANSACTION_END_TAG } from "../core/transaction-end.ts";
import type { PartitionReplica } from "./partition-replica.ts";
import type { RewriteLimit } from "./parts/part.ts";

/** What compaction and erasure share on one broker. */
export interface RoundTools {
  readonly filter: CompactionFilter;
  readonly pace: CleaningPace;
  /** Has one place, because the compaction filter serves one round at a time. */
  readonly semaphore: Semaphore;
}

/** What a rewrite of a log asks of its replica. */
export type RewrittenReplica = Pick<
  PartitionReplica,
  | "stableOffset"
  | "highWatermark"
  | "producerOffsets"
  | "isAborted"
  | "abortedRanges"
  | "saveSnapshot"
>;

/** The request for a round, which ends at its next read or write once it is not wanted. */
export function roundRequest(
  { filter, pace }: RoundTools,
  replica: RewrittenReplica,
  { compactableOffset }: RewriteLimit,
  isWanted: () => boolean,
): Omit<CleaningRequest, "policy"> {
  return {
    filter,
    pace: {
      sizes: () => pace.sizes(),
      admit: async (sizeBytes) => {
        await pace.admit(sizeBytes);
        if (!isWanted()) throw new Error("the round is outdated");
      },
    },
    stableOffset: Math.min(replica.stableOffset, compactableOffset),
    transactions: {
      endTag: TRANSACTION_END_TAG,
      isAborted: (batch) => replica.isAborted(batch),
      abortedRanges: () => replica.abortedRanges(),
      save: () => replica.saveSnapshot(),
    },
    pinnedOffsets: () => replica.producerOffsets(),
  };
}
