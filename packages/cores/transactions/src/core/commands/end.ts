import { refuse } from "@stratalog/base";
import { EPOCH_MAX } from "../producer-id.ts";
import type { TransactionRecord } from "../records.ts";
import {
  type AbortRequest,
  done,
  type EndRequest,
  type TransactionContext,
  type TransactionDecision,
  type TransactionName,
} from "../transaction-command.ts";
import {
  ENDINGS_MAX,
  isDecided,
  isSameInstance,
  type TransactionalProducer,
  type TransactionsState,
} from "../transactions-state.ts";
import { init } from "./init.ts";
import { invalidState, refuseInstance, unknownId } from "./refusals.ts";

/** Stores the producer's decision, or answers a repeat of it. */
export function end(
  state: TransactionsState,
  request: EndRequest,
  context: TransactionContext,
): TransactionDecision {
  const { transactionalId, outcome, number, raisesEpoch } = request;
  const producer = state.producers.get(transactionalId);
  if (producer === undefined) return unknownId(transactionalId);
  const outdated = refuseInstance(producer, request);
  const current = isDecided(producer) ? producer.number + 1 : producer.number;
  if (outdated === undefined) {
    const { phase } = producer;
    if (phase === "open" && (number ?? current) === current) return decide([], producer, request);
    // An empty transaction uses its number or epoch up, so that a late `add` cannot open it.
    if (raisesEpoch ? outcome === "aborted" : number === current) {
      if (isDecided(producer)) return done([], { mustWait: true });
      const atMs = context.nowMs;
      return decide(
        [{ type: "added", transactionalId, participants: [], atMs }],
        producer,
        request,
      );
    }
  }
  const repeat = answerRepeat(producer, request);
  if (repeat?.ok && raisesEpoch && isSameInstance(producer.previous, request)) {
    // No other instance has begun, so the current epoch is the caller's.
    const { producerId, epoch, timeoutMs } = producer;
    if (epoch <= EPOCH_MAX) return done([], { writer: { producerId, epoch, number: current } });
    return init(state, { transactionalId, timeoutMs, previous: request }, context);
  }
  return (
    repeat ??
    outdated ??
    invalidState(
      producer,
      `there is no open transaction${number === undefined ? "" : ` ${number}`}`,
    )
  );
}

function decide(
  before: readonly TransactionRecord[],
  producer: TransactionalProducer,
  { transactionalId, outcome, raisesEpoch }: EndRequest,
): TransactionDecision {
  const decided = { type: "decided", transactionalId, outcome } as const;
  if (!raisesEpoch) return done([...before, decided]);
  const records = [...before, { ...decided, raisesEpoch }];
  // Participants ask by the producer id, so the repeat hands a new one out once they have ended.
  if (producer.epoch === EPOCH_MAX) return done(records, { mustWait: true });
  const { producerId, epoch, number } = producer;
  return done(records, { writer: { producerId, epoch: epoch + 1, number: number + 1 } });
}

/** The answer if the instance may have ended this transaction before. */
function answerRepeat(
  producer: TransactionalProducer,
  request: EndRequest,
): TransactionDecision | undefined {
  const { transactionalId, endings } = producer;
  const { number, outcome } = request;
  const own = endings.find((ending) => isSameInstance(ending, request));
  // Any other refusal would claim that nothing was committed.
  const oldestKnown = own ?? (endings.length === ENDINGS_MAX ? endings[0] : undefined);
  if (number !== undefined && number < (oldestKnown?.number ?? 0)) {
    const message = `${transactionalId} has had later transactions, and the outcome of transaction ${number} is forgotten`;
    return refuse("OUTCOME_UNKNOWN", message, { transactionalId });
  }
  if (own === undefined || (number ?? own.number) !== own.number) return undefined;
  if (own.reason === outcome) return done([]);
  if (own.reason === "committed" || own.reason === "aborted") {
    return invalidState(producer, `its last transaction was ${own.reason}`);
  }
  // The coordinator aborted first. Only an instance that was replaced must hear of that now.
  return outcome === "aborted" && isSameInstance(producer.previous, request) ? done([]) : undefined;
}

/** Aborts a transaction whose time is over. */
export function timeOut(state: TransactionsState, name: TransactionName): TransactionDecision {
  return interrupt(producerIn(state, name), "timeout");
}

/** Aborts what an id has open, for an operator. */
export function abort(
  state: TransactionsState,
  { transactionalId, openedAtMs }: AbortRequest,
): TransactionDecision {
  const producer = state.producers.get(transactionalId);
  if (producer === undefined) return unknownId(transactionalId);
  const isMeant = openedAtMs === undefined || openedAtMs === producer.sinceMs;
  return isMeant ? interrupt(producer, "operator") : done([]);
}

/** Notes that every participant has ended a transaction. */
export function finish(
  state: TransactionsState,
  name: TransactionName,
  { nowMs }: TransactionContext,
): TransactionDecision {
  const producer = producerIn(state, name);
  if (producer === undefined || !isDecided(producer)) return done([]);
  return done([{ type: "finished", transactionalId: name.transactionalId, atMs: nowMs }]);
}

function interrupt(
  producer: TransactionalProducer | undefined,
  reason: "timeout" | "operator",
): TransactionDecision {
  if (producer?.phase !== "open") return done([]);
  const { transactionalId } = producer;
  return done([{ type: "interrupted", transactionalId, reason, mayResume: true }]);
}

/** The producer, unless it has gone on to another transaction. */
function producerIn(
  state: TransactionsState,
  { transactionalId, producerId, number }: TransactionName,
): TransactionalProducer | undefined {
  const producer = state.producers.get(transactionalId);
  return producer?.producerId === producerId && producer.number === number ? producer : undefined;
}
