import type { CodedError } from "@stratalog/base";
import {
  baseSequenceOf,
  patchProducer,
  producerEpochOf,
  producerIdOf,
} from "@stratalog/record-batch";
import type { BatchWaiters } from "./batch-waiters.ts";
import type { KeyAppend, ExpectedKey } from "./key-append.ts";
import type { NamedRecords } from "./named-records.ts";
import type { Origin } from "../../core/origin.ts";

/** State of a batch: being compressed, ready to send, in flight, or waiting for a retry. */
type ProducePhase = "preparing" | "ready" | "sent" | "failed";

/** Identity of an idempotent producer. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** What must hold for an append to be stored. Without a field it is stored in any case. */
export interface AppendCondition {
  /** The offset that the first record must get. */
  readonly offset?: number;
  /** The revision of the records' key. */
  readonly revision?: ExpectedKey["expected"] | undefined;
  /** Replaces `revision` where the records may have several keys. */
  readonly keys?: readonly ExpectedKey[];
}

/** A closed batch that is not stored yet. Only its `BatchSequencer` changes it. */
export interface ProduceBatch {
  bytes: Uint8Array;
  readonly recordCount: number;
  /** Its share of the producer's buffer memory. */
  readonly bufferedBytes: number;
  readonly createdMs: number;
  /** Set for an append, whose records are stored all or none. */
  readonly condition: AppendCondition | undefined;
  /** The appends to keys that it consists of, in the order of their records and conditions. */
  readonly appends?: readonly KeyAppend[] | undefined;
  /** Whether a record has a message id. */
  readonly hasIds: boolean;
  readonly named?: NamedRecords | undefined;
  readonly waiters: BatchWaiters;
  /** Called once when the batch is stored or given up. */
  readonly settledListeners: (() => void)[];
  /** Sequence number of the first record, by which the broker detects a repeated batch. */
  sequence: number;
  phase: ProducePhase;
  /** Whether a send of it had no known outcome, so that the batch may be in the log. */
  mayBeStored: boolean;
  /** Whether a send of it got no answer, and so may still reach the broker. */
  hasStray: boolean;
  /** How often the batch was sent; `sentMs` is the time of the last send. */
  attempts: number;
  sentMs: number;
  /** The topic that the last send named. A broker stores the batch in no other. */
  origin?: Origin | undefined;
  lastError: CodedError | undefined;
}

/** Whether a batch is neither in flight nor being compressed, so that it can be given up. */
export function isWaiting({ phase }: ProduceBatch): boolean {
  return phase === "ready" || phase === "failed";
}

/** Whether an earlier send of a batch may be in the log, now or later. */
export function isInDoubt({ mayBeStored, hasStray }: ProduceBatch): boolean {
  return mayBeStored || hasStray;
}

/** Writes the producer's identity and the sequence number into the batch's bytes if they differ. */
export function stampBatch(batch: ProduceBatch, identity: ProducerIdentity): void {
  const { bytes, sequence } = batch;
  const isCurrent =
    baseSequenceOf(bytes, 0) === sequence &&
    producerIdOf(bytes, 0) === identity.producerId &&
    producerEpochOf(bytes, 0) === identity.producerEpoch;
  if (!isCurrent) patchProducer(bytes, { ...identity, baseSequence: sequence });
}

/**
 * The error for the records of a batch that is given up. The outcome is known only for a batch that
 * was never sent, or that its broker refused each time.
 */
export function givenUpError(batch: ProduceBatch, reason: CodedError): CodedError {
  // A key never returns to a revision, so an earlier send cannot be stored late either.
  const isPast =
    reason.code === "WRONG_EXPECTED_REVISION" && typeof batch.condition?.revision === "number";
  const isUnknown = (isInDoubt(batch) && !isPast) || batch.phase === "sent";
  return isUnknown ? reason.withOutcomeUnknown() : reason;
}
