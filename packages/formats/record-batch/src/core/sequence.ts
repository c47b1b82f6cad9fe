const SEQUENCE_RANGE = 2 ** 31;

/**
 * The sequence number `count` records after `sequence`. Idempotent producers number the records of a
 * partition from 0, and the number wraps from 2^31 − 1 to 0.
 */
export function sequenceAfter(sequence: number, count: number): number {
  return (sequence + count) % SEQUENCE_RANGE;
}
