import {
  type AbortedRange,
  baseOffsetOf,
  belongsToTransaction,
  isInRanges,
  producerIdOf,
  withoutTransaction,
} from "@stratalog/record-batch";

/** The outcomes of transactions below the stable offset: what is not aborted is committed. */
export interface Outcomes {
  isAborted(batch: Uint8Array): boolean;
}

/**
 * A batch below the stable offset in the form that needs no knowledge of transactions: undefined if
 * it is aborted, without its transactional bit if it is committed. Other batches are returned as
 * they are. No record is read.
 */
export function applyTransactionOutcome(
  batch: Uint8Array,
  outcomes: Outcomes,
  allocate?: (sizeBytes: number) => Uint8Array,
): Uint8Array | undefined {
  if (!belongsToTransaction(batch, 0)) return batch;
  return outcomes.isAborted(batch) ? undefined : withoutTransaction(batch, allocate);
}

const RANGE_NUMBERS = 3;

/** Ranges as one array of numbers, which reaches a thread in a single copy. */
export function packRanges(ranges: readonly AbortedRange[]): Float64Array {
  const packed = new Float64Array(RANGE_NUMBERS * ranges.length);
  for (const [at, range] of ranges.entries()) packed.set(range, RANGE_NUMBERS * at);
  return packed;
}

/** The outcomes that packed ranges tell. Those of one producer must be ascending. */
export function unpackOutcomes(packed: Float64Array): Outcomes {
  const byProducer = new Map<number, AbortedRange[]>();
  for (let at = 0; at < packed.length; at += RANGE_NUMBERS) {
    const producerId = packed[at] as number;
    const own = byProducer.getOrInsert(producerId, []);
    own.push([producerId, packed[at + 1] as number, packed[at + 2] as number]);
  }
  return {
    isAborted: (batch) =>
      isInRanges(byProducer.get(producerIdOf(batch, 0)) ?? [], baseOffsetOf(batch, 0)),
  };
}
