import type { StoreDependencies } from "./groups/group-entry.ts";
import type { WalWriter } from "./wal/wal-writer.ts";

/** Figures for metrics. */
export interface LogStoreStats {
  readonly walSyncs: number;
  readonly walBytes: number;
  /** Payloads that were written to their segments only. */
  readonly walBypassedBytes: number;
  /** Writes of producers' records since the store was opened. */
  readonly recordWrites: number;
  readonly walQueuedBytes: number;
  readonly walFiles: number;
  /** Number of the WAL batch that is being synced; undefined when there is none. */
  readonly walBatchUnderWay: number | undefined;
  /** Duration of the WAL's syncs: the last, the longest, and the sum of all. */
  readonly lastSyncMs: number;
  readonly maxSyncMs: number;
  readonly sumSyncMs: number;
  /** The part of `tailCacheBytes` that cannot be evicted, as it is not in segments yet. */
  readonly pinnedBytes: number;
  /** Memory in use for the newest entries of all logs. */
  readonly tailCacheBytes: number;
  readonly openFiles: number;
  /** Whether producers should be slowed down. */
  readonly isOverloaded: boolean;
  readonly isDiskFull: boolean;
}

/** The figures of the WAL and of the caches. */
export function statsOf(
  { budget, resources }: StoreDependencies,
  wal: WalWriter,
): Omit<LogStoreStats, "recordWrites" | "isOverloaded" | "isDiskFull"> {
  const { syncs, bytes, bypassedBytes, lastSyncMs, maxSyncMs, sumSyncMs } = wal.stats;
  return {
    walSyncs: syncs,
    walBytes: bytes,
    walBypassedBytes: bypassedBytes,
    walQueuedBytes: wal.queuedBytes,
    walFiles: wal.liveFileCount,
    walBatchUnderWay: wal.batchUnderWay,
    lastSyncMs,
    maxSyncMs,
    sumSyncMs,
    pinnedBytes: budget.pinnedBytes,
    tailCacheBytes: budget.usedBytes,
    openFiles: resources.handles.openCount,
  };
}
