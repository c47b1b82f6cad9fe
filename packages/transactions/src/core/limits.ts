const HOUR_MS = 3_600_000;

/** The bounds of one coordinator. */
export interface TransactionLimits {
  readonly timeoutMsMax: number;
  /** Partitions of one transaction. Its groups count as their partitions of the groups' topic. */
  readonly participantsMax: number;
  readonly idsMax: number;
  /** Time for which an idle id is kept. */
  readonly retentionMs: number;
  /** The same for an unnamed id, and for any that has to make room for a new one. */
  readonly shortRetentionMs: number;
}

export const TRANSACTION_LIMITS: TransactionLimits = {
  timeoutMsMax: HOUR_MS,
  participantsMax: 10_000,
  idsMax: 100_000,
  retentionMs: 7 * 24 * HOUR_MS,
  shortRetentionMs: HOUR_MS,
};
