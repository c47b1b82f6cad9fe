import { accept, type Decision } from "@stratalog/base";
import type { TransactionLimits } from "./limits.ts";
import type { TransactionRecord } from "./records.ts";
import type { TransactionOutcome, TransactionWriter } from "./transaction-status.ts";
import type { Instance } from "./transactions-state.ts";

/** Starts a new instance of a producer, or raises the epoch of the running one, `previous`. */
export interface InitRequest {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly previous?: Instance | undefined;
}

/** A request of one instance. */
export interface InstanceRequest extends TransactionWriter {
  readonly transactionalId: string;
}

/** Opens the transaction, and lists Raft groups as its participants. */
export interface AddRequest extends InstanceRequest {
  readonly participants: readonly number[];
}

export interface EndRequest extends InstanceRequest {
  readonly outcome: TransactionOutcome;
  /** The transaction uses its epoch up, so that no late request fits the next one (KIP-890). */
  readonly raisesEpoch?: boolean | undefined;
}

/** One transaction. The coordinator's own commands name it, since they may be handled late. */
export interface TransactionName {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly number: number;
}

/** The commands of a coordinator. */
export type TransactionCommand =
  | ({ readonly type: "init" } & InitRequest)
  | ({ readonly type: "add" } & AddRequest)
  | ({ readonly type: "end" } & EndRequest)
  | ({ readonly type: "time-out" } & TransactionName)
  | ({ readonly type: "abort" } & AbortRequest)
  | ({ readonly type: "finish" } & TransactionName)
  | ({ readonly type: "forget" } & InstanceRequest)
  | { readonly type: "expire" };

/** An operator's abort. */
export interface AbortRequest {
  readonly transactionalId: string;
  /** Spares a transaction that was opened at another time. */
  readonly openedAtMs?: number | undefined;
}

/** The answer to a command that was not refused. */
export interface TransactionResponse {
  /** Whether the command made records. Otherwise no quorum stands behind the answer. */
  readonly isStored: boolean;
  /** The command is to be repeated once the producer's last transaction has finished. */
  readonly mustWait?: true;
  /** What `init` hands out, and an `end` that raises the epoch. */
  readonly writer?: Instance & { readonly number: number };
}

export type TransactionDecision = Decision<TransactionRecord, TransactionResponse>;

/** A handler's inputs besides the state. */
export interface TransactionContext {
  /** The leader's wall clock, in whole milliseconds. */
  readonly nowMs: number;
  /** The time by which an id has been idle for `windowMs`. Default: `nowMs`. */
  readonly slowestMs?: (windowMs: number) => number;
  /** The coordinator's partition of the transactions' topic. */
  readonly partition: number;
  readonly partitionCount: number;
  readonly limits: TransactionLimits;
}

/** Accepts a command. */
export function done(
  records: readonly TransactionRecord[],
  response: Omit<TransactionResponse, "isStored"> = {},
): TransactionDecision {
  return accept(records, { isStored: records.length > 0, ...response });
}
