const HOUR_MS = 3_600_000;

/** The bounds of one coordinator. */
export interface TransactionLimits {
  readonly timeoutMsMax: number;
  /** Partitions of one transaction. Its groups count as their partitions of the groups' topic. */
  readonly participantsMax: number;
  /** The same for all transactions together. */
  readonly allParticipantsMax: number;
  /** A snapshot has them all, is made in one turn, and must fit into one transfer. */
  readonly idsMax: number;
  /** Time for which an idle id is kept. */
  readonly retentionMs: number;
  readonly unnamedRetentionMs: number;
  /** The same for an id that has to make room for a new one. */
  readonly crowdedRetentionMs: number;
}

export const TRANSACTION_LIMITS: TransactionLimits = {
  timeoutMsMax: HOUR_MS,
  participantsMax: 10_000,
  allParticipantsMax: 500_000,
  idsMax: 20_000,
  retentionMs: 7 * 24 * HOUR_MS,
  unnamedRetentionMs: HOUR_MS,
  crowdedRetentionMs: 600_000,
};
