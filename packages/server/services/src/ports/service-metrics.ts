import type { ErrorCode } from "@stratalog/base";

/**
 * Counters of the services. No call is per record, and no label names a partition, which would be
 * unbounded.
 */
export interface ServiceMetrics {
  /** A batch was appended and answered. */
  appended(bytes: number, durationMs: number): void;
  appendFailed(code: ErrorCode): void;
  /** Batches were sent to a consumer. */
  fetched(batchCount: number, bytes: number): void;
  /** So many of the fetched bytes came from a replica that does not lead. */
  fetchedFromFollower(bytes: number): void;
  /** A batch was decompressed for a client that does not know its codec. */
  recoded(): void;
  fetchFailed(code: ErrorCode): void;
  /** Sets the source of the bytes in flight. Called once. */
  watchInflightBytes(read: () => number): void;
}
