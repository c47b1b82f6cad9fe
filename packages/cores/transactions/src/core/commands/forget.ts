import { PersistentMap, userOfUnnamed } from "@stratalog/base";
import type { TransactionRecord } from "../records.ts";
import {
  done,
  type InstanceRequest,
  type TransactionContext,
  type TransactionDecision,
} from "../transaction-command.ts";
import {
  isSameInstance,
  type TransactionalProducer,
  type TransactionsState,
} from "../transactions-state.ts";

/** Ids that one command forgets, so that its replay does not hold up the event loop. */
const EXPIRED_MAX = 100;

/** Forgets the unnamed id of a producer that has closed. A named one stays, and goes on fencing. */
export function forget(state: TransactionsState, request: InstanceRequest): TransactionDecision {
  const { transactionalId } = request;
  const producer = state.producers.get(transactionalId);
  if (producer === undefined || !isUnnamed(transactionalId)) return done([]);
  const isOwn = isSameInstance(producer, request) || isSameInstance(producer.previous, request);
  if (!isOwn || producer.phase === "open") return done([]);
  if (producer.phase !== "idle") return done([], { mustWait: true });
  return done([{ type: "forgotten", transactionalId }]);
}

/** Forgets some ids that have been idle for long. It is repeated until it stores nothing. */
export function expire(
  state: TransactionsState,
  { nowMs, slowestMs = () => nowMs, limits }: TransactionContext,
): TransactionDecision {
  const records: TransactionRecord[] = [];
  const namedUntilMs = slowestMs(limits.retentionMs) - limits.retentionMs;
  const unnamedUntilMs = slowestMs(limits.unnamedRetentionMs) - limits.unnamedRetentionMs;
  for (const { transactionalId, phase, sinceMs } of state.producers.values()) {
    const untilMs = isUnnamed(transactionalId) ? unnamedUntilMs : namedUntilMs;
    if (phase !== "idle" || sinceMs > untilMs) continue;
    if (records.push({ type: "forgotten", transactionalId }) === EXPIRED_MAX) break;
  }
  return done(records);
}

function isUnnamed(transactionalId: string): boolean {
  return userOfUnnamed(transactionalId) !== undefined;
}

const longestIdleByBucket = PersistentMap.summarizer(
  (producers: Iterable<TransactionalProducer>) => ({ producer: longestIdleOf(producers) }),
);

/** The id that has been idle for longest. Only the buckets that have changed are searched. */
export function longestIdle(state: TransactionsState): TransactionalProducer | undefined {
  return longestIdleOf(longestIdleByBucket(state.producers).flatMap((each) => each.producer ?? []));
}

function longestIdleOf(
  producers: Iterable<TransactionalProducer>,
): TransactionalProducer | undefined {
  let oldest: TransactionalProducer | undefined;
  for (const each of producers) {
    if (each.phase === "idle" && each.sinceMs < (oldest?.sinceMs ?? Infinity)) oldest = each;
  }
  return oldest;
}
