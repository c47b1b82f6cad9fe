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
