import { type Shaped, shape } from "@stratalog/base";
import { TRANSACTION_PHASES } from "./transaction-status.ts";
import { END_REASONS, NO_PARTICIPANTS, type TransactionalProducer } from "./transactions-state.ts";

const count = shape.integer(0);
const transactionalId = shape.text;
const instance = { producerId: count, epoch: count };
const reason = shape.oneOf(END_REASONS);

/** A whole producer, in a record or a snapshot. */
export const storedProducerShape = shape.exact({
  transactionalId,
  ...instance,
  previous: shape.optional<TransactionalProducer["previous"]>(shape.exact(instance)),
  timeoutMs: count,
  number: count,
  phase: shape.oneOf(TRANSACTION_PHASES),
  participants: shape.list(count),
  sinceMs: count,
  endings: shape.list(shape.exact({ ...instance, number: count, reason })),
});

type StoredProducer = Shaped<typeof storedProducerShape>;

export const recordShape = shape.tagged({
  /** A new id, a new instance of an idle one, or a committing one after a recovery. */
  initialized: shape.exact({ producer: storedProducerShape }),
  /** Opens the transaction if it is not open. */
  added: shape.exact({ transactionalId, participants: shape.list(count), atMs: count }),
  /** The producer's own decision, and the commit point. */
  decided: shape.exact({
    transactionalId,
    outcome: shape.oneOf(["committed", "aborted"]),
    raisesEpoch: shape.optional(shape.flag),
  }),
  /** An abort that raises the epoch. With `mayResume` the instance can ask for the new one. */
  interrupted: shape.exact({
    transactionalId,
    reason: shape.oneOf(["timeout", "operator", "fenced"]),
    mayResume: shape.flag,
  }),
  /** Every participant has ended. */
  finished: shape.exact({ transactionalId, atMs: count }),
  forgotten: shape.exact({ transactionalId }),
  /** The log may lack entries, so only the ids that are committing stay. */
  recovered: shape.exact({}),
});

/** A change of a coordinator's state. */
export type TransactionRecord = Shaped<typeof recordShape>;

export function toStored(producer: TransactionalProducer): StoredProducer {
  return { ...producer, participants: [...producer.participants] };
}

export function fromStored(stored: StoredProducer): TransactionalProducer {
  const { participants } = stored;
  return {
    ...stored,
    participants: participants.length === 0 ? NO_PARTICIPANTS : new Set(participants),
  };
}
