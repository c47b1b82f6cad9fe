import { refuse } from "@stratalog/base";
import {
  type AddRequest,
  done,
  type TransactionContext,
  type TransactionDecision,
} from "../transaction-command.ts";
import { isDecided, type TransactionsState } from "../transactions-state.ts";
import { invalidState, refuseInstance, unknownId } from "./refusals.ts";

/** Opens the producer's transaction, and lists participants. */
export function add(
  state: TransactionsState,
  request: AddRequest,
  { nowMs, limits }: TransactionContext,
): TransactionDecision {
  const { transactionalId } = request;
  const producer = state.producers.get(transactionalId);
  if (producer === undefined) return unknownId(transactionalId);
  const refusal = refuseInstance(producer, request);
  if (refusal !== undefined) return refusal;
  const expected = isDecided(producer) ? producer.number + 1 : producer.number;
  const { number = expected } = request;
  if (number !== expected) {
    return invalidState(producer, `transaction ${expected} takes participants, not ${number}`);
  }
  // The decision stays until every participant has learnt it.
  if (isDecided(producer)) return done([], { mustWait: true });
  const participants = [...new Set(request.participants)].filter(
    (participant) => !producer.participants.has(participant),
  );
  if (producer.participants.size + participants.length > limits.participantsMax) {
    const message = `a transaction has at most ${limits.participantsMax} partitions; split the work of ${transactionalId}`;
    return refuse("TRANSACTION_LIMIT", message, { transactionalId });
  }
  if (state.participantCount + participants.length > limits.allParticipantsMax) {
    const message = `the open transactions at the coordinator of ${transactionalId} have ${state.participantCount} partitions together; end some first`;
    return refuse("TRANSACTION_LIMIT", message, { transactionalId });
  }
  if (producer.phase === "open" && participants.length === 0) return done([]);
  return done([{ type: "added", transactionalId, participants, atMs: nowMs }]);
}
