/** Figures for metrics. */
export interface LogStoreStats {
  readonly walSyncs: number;
  readonly walBytes: number;
  /** Writes of producers' records since the store was opened. */
  readonly recordWrites: number;
  readonly walQueuedBytes: number;
  readonly walFiles: number;
  /** Number of the batch that is being synced; undefined when there is none. */
  readonly walBatchUnderWay: number | undefined;
  readonly lastSyncMs: number;
  readonly maxSyncMs: number;
  readonly sumSyncMs: number;
  readonly pinnedBytes: number;
  readonly tailCacheBytes: number;
  readonly openFiles: number;
  readonly isOverloaded: boolean;
  readonly isDiskFull: boolean;
}
