import { PersistentMap } from "@stratalog/base";
import type { TransactionPhase, TransactionStatus } from "./transaction-status.ts";

/**
 * Why a transaction ended. The first two are the producer's own word; the others abort it.
 * fenced: an `init` of its id.
 */
export const END_REASONS = ["committed", "aborted", "timeout", "operator", "fenced"] as const;

export type EndReason = (typeof END_REASONS)[number];

/** One instance of a producer. */
export interface Instance {
  readonly producerId: number;
  readonly epoch: number;
}

/** How the last transaction of an instance was decided. */
export interface Ending extends Instance {
  readonly number: number;
  readonly reason: EndReason;
}

/** What a coordinator knows of one transactional id. */
export interface TransactionalProducer extends Instance {
  readonly transactionalId: string;
  /** The instance that lost its epoch to no other one, and may ask for the current (KIP-360). */
  readonly previous?: Instance | undefined;
  readonly timeoutMs: number;
  /** Of the current transaction; while idle, of the next. */
  readonly number: number;
  readonly phase: TransactionPhase;
  /** Raft groups. Empty while idle. */
  readonly participants: ReadonlySet<number>;
  /** Wall clock of the opening of its transaction; while idle, of its last use. */
  readonly sinceMs: number;
  /** Of the last instances that had transactions, the newest last. */
  readonly endings: readonly Ending[];
}

/** The state of one coordinator. Invariant: `ids` is the inverse of the producers' ids. */
export interface TransactionsState {
  readonly producers: PersistentMap<string, TransactionalProducer>;
  readonly ids: PersistentMap<number, string>;
  /** Sum of the participants of all producers. */
  readonly participantCount: number;
  /** The highest producer id that was handed out; 0 before the first. */
  readonly lastProducerId: number;
}

/** Instances whose last outcome an id remembers, for those that repeat an `end` after fencing. */
export const ENDINGS_MAX = 8;

export const NO_PARTICIPANTS: ReadonlySet<number> = new Set();

export function emptyTransactions(): TransactionsState {
  return transactionsOf([], 0);
}

/** The state with these producers, built in one pass. */
export function transactionsOf(
  producers: readonly TransactionalProducer[],
  lastProducerId: number,
): TransactionsState {
  return {
    producers: PersistentMap.of(producers.map((each) => [each.transactionalId, each])),
    ids: PersistentMap.of(producers.map((each) => [each.producerId, each.transactionalId])),
    participantCount: producers.reduce((sum, each) => sum + each.participants.size, 0),
    lastProducerId,
  };
}

export function isSameInstance(one: Instance | undefined, other: Instance | undefined): boolean {
  return one !== undefined && one.producerId === other?.producerId && one.epoch === other.epoch;
}

/** Whether the outcome is stored, and some participant may not have ended yet. */
export function isDecided({ phase }: TransactionalProducer): boolean {
  return phase === "committing" || phase === "aborting";
}

/** The answer to a participant about a producer; undefined if there is none with that id. */
export function transactionStatusOf(
  state: TransactionsState,
  producerId: number,
  participant: number,
): TransactionStatus | undefined {
  const transactionalId = state.ids.get(producerId);
  const producer = transactionalId === undefined ? undefined : state.producers.get(transactionalId);
  return producer && statusFor(producer, participant);
}

/** A producer as a participant learns of it. */
export function statusFor(producer: TransactionalProducer, participant: number): TransactionStatus {
  // A commit may have raised the epoch, and participants know the transaction by the old one.
  const committed = producer.phase === "committing" ? producer.endings.at(-1) : undefined;
  return {
    transactionalId: producer.transactionalId,
    phase: producer.phase,
    epoch: (committed ?? producer).epoch,
    number: producer.number,
    isListed: producer.participants.has(participant),
    openedAtMs: producer.sinceMs,
  };
}
