import { present, unreachable } from "@stratalog/base";
import { fromStored, type TransactionRecord } from "./records.ts";
import {
  type Ending,
  ENDINGS_MAX,
  type EndReason,
  isSameInstance,
  NO_PARTICIPANTS,
  type TransactionalProducer,
  type TransactionsState,
  transactionsOf,
} from "./transactions-state.ts";

type Step = Extract<TransactionRecord, { type: "added" | "decided" | "interrupted" | "finished" }>;

/** Applies one record. */
export function replayTransactions(
  state: TransactionsState,
  record: TransactionRecord,
): TransactionsState {
  if (record.type === "initialized") return withInstance(state, fromStored(record.producer));
  if (record.type === "recovered") {
    const kept = [...state.producers.values()].filter(({ phase }) => phase === "committing");
    return transactionsOf(kept, state.lastProducerId);
  }
  const { transactionalId } = record;
  const producer = present(state.producers.get(transactionalId), "the producer of a record");
  if (record.type !== "forgotten") {
    const next = after(producer, record);
    const growth = next.participants.size - producer.participants.size;
    const producers = state.producers.with(transactionalId, next);
    return { ...state, producers, participantCount: state.participantCount + growth };
  }
  const producers = state.producers.without(transactionalId);
  return { ...state, producers, ids: state.ids.without(producer.producerId) };
}

function withInstance(
  state: TransactionsState,
  producer: TransactionalProducer,
): TransactionsState {
  const { transactionalId, producerId } = producer;
  const formerId = state.producers.get(transactionalId)?.producerId;
  const producers = state.producers.with(transactionalId, producer);
  if (formerId === producerId) return { ...state, producers };
  const others = formerId === undefined ? state.ids : state.ids.without(formerId);
  const ids = others.with(producerId, transactionalId);
  return { ...state, producers, ids, lastProducerId: producerId };
}

function after(producer: TransactionalProducer, step: Step): TransactionalProducer {
  switch (step.type) {
    case "added": {
      const participants = new Set([...producer.participants, ...step.participants]);
      const sinceMs = producer.phase === "open" ? producer.sinceMs : step.atMs;
      return { ...producer, phase: "open", participants, sinceMs };
    }
    case "decided": {
      const phase = step.outcome === "committed" ? "committing" : "aborting";
      const { producerId, epoch } = producer;
      const raised = step.raisesEpoch && { epoch: epoch + 1, previous: { producerId, epoch } };
      return { ...producer, ...raised, phase, endings: endingsWith(producer, step.outcome) };
    }
    case "interrupted": {
      const { producerId, epoch } = producer;
      const previous = step.mayResume ? { producerId, epoch } : undefined;
      const endings = endingsWith(producer, step.reason);
      return { ...producer, phase: "aborting", epoch: epoch + 1, previous, endings };
    }
    case "finished": {
      const number = producer.number + 1;
      return {
        ...producer,
        phase: "idle",
        number,
        participants: NO_PARTICIPANTS,
        sinceMs: step.atMs,
      };
    }
    default:
      return unreachable(step, "a record of transactions");
  }
}

function endingsWith(producer: TransactionalProducer, reason: EndReason): readonly Ending[] {
  const { producerId, epoch, number, endings } = producer;
  const earlier = endings.filter((ending) => !isSameInstance(ending, producer));
  return [...earlier, { producerId, epoch, number, reason }].slice(-ENDINGS_MAX);
}
