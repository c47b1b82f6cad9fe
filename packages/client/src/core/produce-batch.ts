import type { CodedError } from "@stratalog/base";
import { baseSequenceOf, patchProducer, producerIdOf } from "@stratalog/record-batch";

/** State of a batch: being compressed, ready to send, in flight, or waiting for a retry. */
type ProducePhase = "preparing" | "ready" | "sent" | "failed";

/** Identity of an idempotent producer. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Gets the outcome of each record that it was added with. */
export interface RecordWaiter {
  /** Read whenever a record is added with this waiter, and given back with that record's place. */
  readonly tag?: number;
  onStored(partition: number, offset: number, tag: number): void;
  onFailed(error: CodedError): void;
}

/** A closed batch that is not stored yet. Only its lane (its partition's send queue) changes it. */
export interface ProduceBatch {
  bytes: Uint8Array;
  readonly recordCount: number;
  /** Its share of the producer's buffer memory. */
  readonly bufferedBytes: number;
  readonly createdMs: number;
  /** For a conditional append: the offset that the first record must get. */
  readonly expectedOffset: number | undefined;
  /** One for each record whose sender wants the outcome; other records have none. */
  readonly waiters: readonly RecordWaiter[];
  /** For each waiter, the index of its record in the batch, from 0. */
  readonly waiterIndexes: readonly number[];
  readonly waiterTags: readonly number[];
  /** Called once when the batch is stored or given up. */
  readonly settledListeners: (() => void)[];
  /** Sequence number of the first record, by which the broker detects a repeated batch. */
  sequence: number;
  phase: ProducePhase;
  /** Whether a send of it ended without an answer, so that the batch may be in the log. */
  mayBeStored: boolean;
  /** How often the batch was sent; `sentMs` is the time of the last send. */
  attempts: number;
  sentMs: number;
  lastError: CodedError | undefined;
}

/** Whether a batch is neither in flight nor being compressed, so that it can be given up. */
export function isWaiting({ phase }: ProduceBatch): boolean {
  return phase === "ready" || phase === "failed";
}

/** Gives each waiter of a stored batch the place of its record. */
export function reportStored(batch: ProduceBatch, partition: number, baseOffset: number): void {
  const { waiters, waiterIndexes, waiterTags } = batch;
  for (let at = 0; at < waiters.length; at++) {
    waiters[at]?.onStored(partition, baseOffset + (waiterIndexes[at] ?? 0), waiterTags[at] ?? 0);
  }
}

/** Writes the producer's identity and the sequence number into the batch's bytes if they differ. */
export function stampBatch(batch: ProduceBatch, identity: ProducerIdentity): void {
  const { bytes, sequence } = batch;
  const isCurrent =
    baseSequenceOf(bytes, 0) === sequence && producerIdOf(bytes, 0) === identity.producerId;
  if (!isCurrent) patchProducer(bytes, { ...identity, baseSequence: sequence });
}

/**
 * The error for the records of a batch that is given up. The outcome is known only for a batch that
 * was never sent, or that its broker refused each time.
 */
export function givenUpError(batch: ProduceBatch, reason: CodedError): CodedError {
  const isInDoubt = batch.mayBeStored || batch.phase === "sent";
  return isInDoubt ? reason.withOutcomeUnknown() : reason;
}
