import { type Refusal, refuse } from "@stratalog/base";
import { EPOCH_MAX, nextProducerId } from "../producer-id.ts";
import { type TransactionRecord, toStored } from "../records.ts";
import {
  done,
  type InitRequest,
  type TransactionContext,
  type TransactionDecision,
} from "../transaction-command.ts";
import {
  isDecided,
  isSameInstance,
  NO_PARTICIPANTS,
  type TransactionalProducer,
  type TransactionsState,
} from "../transactions-state.ts";
import { longestIdle } from "./forget.ts";
import { fenced, invalidState } from "./refusals.ts";

/**
 * Hands out a new epoch, once nothing of the id's last transaction is left. An instance is a
 * producer id with an epoch. A running producer names its own in `request.previous`, and a new one none.
 */
export function init(
  state: TransactionsState,
  request: InitRequest,
  context: TransactionContext,
): TransactionDecision {
  const { transactionalId, timeoutMs, previous } = request;
  const badTimeout = refuseTimeout(timeoutMs, context.limits.timeoutMsMax);
  if (badTimeout !== undefined) return badTimeout;
  const known = state.producers.get(transactionalId);
  if (known === undefined) return initNew(state, request, context);
  // The caller's epoch is out of date, but no other producer has taken over: its transaction
  // timed out, or it repeats a call whose answer was lost.
  const isResuming = isSameInstance(known.previous, previous);
  if (previous !== undefined && !isResuming && !isSameInstance(known, previous)) {
    return fenced(known);
  }
  if (isDecided(known)) return done([], { mustWait: true });
  if (known.phase === "open") {
    if (isResuming) return invalidState(known, "its producer has continued with a later epoch");
    // The epoch rises with the abort. Otherwise the old producer's remaining writes would open a
    // new transaction, and it would commit only that half of its work.
    const mayResume = previous !== undefined;
    const abort = { type: "interrupted", transactionalId, reason: "fenced", mayResume } as const;
    return done([abort], { mustWait: true });
  }
  const epoch = isResuming ? known.epoch : known.epoch + 1;
  const instance =
    epoch <= EPOCH_MAX
      ? { epoch }
      : { producerId: nextProducerId(state.lastProducerId, context), epoch: 0 };
  return initialized([], {
    ...known,
    ...instance,
    previous: previous && { producerId: previous.producerId, epoch: previous.epoch },
    timeoutMs,
    sinceMs: context.nowMs,
  });
}

function initNew(
  state: TransactionsState,
  { transactionalId, timeoutMs, previous }: InitRequest,
  context: TransactionContext,
): TransactionDecision {
  const { nowMs, slowestMs = () => nowMs, limits } = context;
  const evictions: TransactionRecord[] = [];
  if (state.producers.size >= limits.idsMax) {
    const oldest = longestIdle(state);
    const keptMs = limits.crowdedRetentionMs;
    if (oldest === undefined || slowestMs(keptMs) - oldest.sinceMs < keptMs) {
      const message =
        `the coordinator of ${transactionalId} has ${state.producers.size} transactional ids ` +
        "in use; reuse ids, and close unnamed producers";
      return refuse("TRANSACTION_LIMIT", message, { transactionalId });
    }
    evictions.push({ type: "forgotten", transactionalId: oldest.transactionalId });
  }
  return initialized(evictions, {
    transactionalId,
    producerId: nextProducerId(state.lastProducerId, context),
    epoch: 0,
    // A producer whose id was forgotten may have to repeat this call.
    previous: previous && { producerId: previous.producerId, epoch: previous.epoch },
    timeoutMs,
    number: 0,
    phase: "idle",
    participants: NO_PARTICIPANTS,
    sinceMs: nowMs,
    endings: [],
  });
}

function initialized(
  before: readonly TransactionRecord[],
  producer: TransactionalProducer,
): TransactionDecision {
  const { producerId, epoch, number } = producer;
  const record = { type: "initialized", producer: toStored(producer) } as const;
  return done([...before, record], { writer: { producerId, epoch, number } });
}

function refuseTimeout(timeoutMs: number, maxMs: number): Refusal | undefined {
  if (Number.isInteger(timeoutMs) && timeoutMs >= 1 && timeoutMs <= maxMs) return undefined;
  const message = `a transaction's timeout must be from 1 to ${maxMs} ms (transaction.max.timeout.ms), not ${timeoutMs}`;
  return refuse("INVALID_TRANSACTION_TIMEOUT", message, { timeoutMs, maxMs });
}
