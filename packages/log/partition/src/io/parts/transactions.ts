import { CodedError, laterRelease, present } from "@stratalog/base";
import type { Frame, ProposalResult } from "@stratalog/raft-host";
import {
  type BatchHeader,
  belongsToTransaction,
  producerEpochOf,
  producerIdOf,
} from "@stratalog/record-batch";
import {
  type AskCoordinator,
  outsideTransaction,
  Participant,
  type ParticipantHost,
  type TransactionOutcome,
  type TransactionStatus,
} from "@stratalog/transactions";
import type { Chunks } from "../../core/partition-snapshot.ts";
import { decodeTransactionBegin, encodeTransactionBegin } from "../../core/transaction-begin.ts";
import {
  decodeTransactionEnd,
  encodeTransactionEnd,
  TRANSACTION_END_TAG,
} from "../../core/transaction-end.ts";
import type { PlacedBegin, TransactionTable } from "../../core/transaction-table.ts";
import type { OpenTransaction, ProduceRequest } from "../../ports/partition-service.ts";
import { checkReadyLeader, notLeader, replicaClosed } from "../partition-errors.ts";
import type { KeyedPart, PartContext } from "./part.ts";

/**
 * The part that knows which transactions are open in a partition and which were aborted. On the
 * leader it also takes part in them: it holds a producer's batches until its coordinator lists the
 * partition, and ends a transaction as the coordinator has decided.
 */
export class Transactions implements KeyedPart {
  readonly name = "transactions";
  readonly #context: PartContext;
  readonly #table: TransactionTable;
  readonly #participant: Participant;
  /** Ends that this leader has proposed, by producer. */
  readonly #ending = new Map<number, PromiseWithResolvers<void>>();
  #proposedBegin: PlacedBegin | undefined;
  #oldestOpen: OpenTransaction | undefined;

  constructor(context: PartContext, ask: AskCoordinator = refuseTransactions) {
    const { state, clock } = context;
    this.#context = context;
    this.#table = state.transactions;
    const host: ParticipantHost = {
      checkReady: () => checkReadyLeader(state, undefined),
      confirmLeadership: () => state.replication.confirmLeadership(),
      opened: (producerId) => this.#table.find(producerId),
      openProducers: () => this.#table.open.keys(),
      end: (producerId, outcome) => this.#end(producerId, outcome),
    };
    const askOrRefuse: AskCoordinator = (...query) => ask(...query).catch(throwUnasked);
    this.#participant = new Participant(host, askOrRefuse, clock);
  }

  /** The log start never passes an open transaction, so a replica that begins there knows all. */
  get firstNeededOffset(): number | undefined {
    return this.#table.oldest?.firstOffset;
  }

  /** The transaction that holds the stable offset. The object stays the same while it is true. */
  get oldestOpen(): OpenTransaction | undefined {
    const producerId = this.#table.oldest?.producerId;
    if (producerId === undefined) return undefined;
    const { transactionalId, openedAtMs } = this.#participant.statusOf(producerId) ?? {};
    const last = this.#oldestOpen;
    if (last?.producerId === producerId && last.openedAtMs === openedAtMs) return last;
    this.#oldestOpen = { producerId, transactionalId, openedAtMs };
    return this.#oldestOpen;
  }

  /**
   * Calls `proceed` once, when the producer of a transactional batch is admitted or refused, or the
   * request's time is over.
   */
  hold(
    { batch, timeoutMs, joinsAs }: ProduceRequest,
    proceed: (refusal?: CodedError) => void,
  ): void {
    const { deadlines, state } = this.#context;
    let isHeld = true;
    const release = (refusal?: CodedError): void => {
      if (!isHeld) return;
      isHeld = false;
      deadlines.remove(deadline);
      proceed(refusal);
    };
    const deadline = deadlines.add(timeoutMs, () => {
      const message = `${state.name} could not join the transaction within ${timeoutMs} ms; retry`;
      release(new CodedError("NOT_ENOUGH_REPLICAS", message));
    });
    const writer = {
      producerId: producerIdOf(batch, 0),
      epoch: producerEpochOf(batch, 0),
      transactionalId: joinsAs,
      joins: joinsAs !== undefined,
    };
    this.#participant.enter(writer, release);
  }

  /**
   * Throws unless a transactional batch may be proposed in this turn. Its transaction may have
   * ended while the batch waited for room.
   */
  checkAdmitted({ producerId, producerEpoch: epoch }: BatchHeader, request: ProduceRequest): void {
    const status = this.#participant.statusOf(producerId);
    if (status !== undefined) request.checkTransaction?.(status.transactionalId);
    if (!this.#participant.admits({ producerId, epoch })) {
      throw request.refusal ?? outsideTransaction(producerId);
    }
    if (this.#table.find(producerId) !== undefined) return;
    const { limits, state } = this.#context;
    if (this.#table.size >= limits.openTransactionsMax) {
      const message = `${state.name} has ${this.#table.size} open transactions; end some first`;
      throw new CodedError("TRANSACTION_LIMIT", message);
    }
    if (this.#table.aborted.count >= limits.abortedTransactionsMax) {
      const message = `${state.name} holds ${this.#table.aborted.count} aborted transactions`;
      const advice =
        "archive or delete old records: docs/operations/monitoring.md#stratalogmanyaborts";
      throw new CodedError("TRANSACTION_LIMIT", `${message}; ${advice}`);
    }
  }

  /**
   * Proposes the begin command, if an admitted batch needs one. Propose the batch in the same turn,
   * so that both share one write and one round of replication. Returns only a refusal.
   */
  begin({ isTransactional, producerId }: BatchHeader): ProposalResult | undefined {
    if (!isTransactional || this.#table.find(producerId) !== undefined) return undefined;
    const { replication } = this.#context.state;
    const { number } = present(this.#participant.statusOf(producerId), "the admitted transaction");
    const firstOffset = replication.nextOffset;
    // A batch that waits for room is tried many times.
    const last = this.#proposedBegin;
    const isSame = last?.producerId === producerId && last.number === number;
    if (isSame && last.firstOffset === firstOffset) return undefined;
    const begin = { producerId, number, firstOffset };
    const payload = encodeTransactionBegin(begin);
    const answer = replication.propose({ kind: "command", payload, span: 0 });
    if (!answer.ok) return answer;
    this.#proposedBegin = begin;
    return undefined;
  }

  /**
   * Throws for a plain batch of a producer whose transaction is open here. It would take a
   * sequence, and the transaction's next batch would be acknowledged as its duplicate.
   */
  checkPlain({ producerId }: BatchHeader): void {
    if (this.#table.find(producerId) === undefined) return;
    const message = `producer ${producerId} has an open transaction, and this batch is outside it`;
    throw new CodedError("INVALID_TRANSACTION_STATE", message, { details: { producerId } });
  }

  /** Lets a transaction that its coordinator has announced write without a query. */
  admitTransaction(producerId: number, opened: TransactionStatus): void {
    this.#participant.admitTransaction(producerId, opened);
  }

  /** Ends what the producer's coordinator has decided. */
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void> {
    return this.#participant.endTransaction(producerId, decided);
  }

  /** For every replica, every second. */
  maintain(): void {
    const { state } = this.#context;
    if (state.isLeader) this.#participant.maintain();
    if (this.#table.aborted.count === 0) return;
    const { log } = state;
    // A follower may begin with this log's first segment, and learn of the log start only later.
    const storedFrom = Math.min(log.logStartOffset, log.segments()[0]?.baseOffset ?? Infinity);
    this.#table.aborted.forgetBelow(Math.max(storedFrom, log.endsRemovedBelow ?? 0));
  }

  wantsBatch(batch: Uint8Array): boolean {
    return belongsToTransaction(batch, 0);
  }

  applyBatch({ payload, baseOffset: firstOffset }: Frame): void {
    const producerId = producerIdOf(payload, 0);
    this.#table.applyBatch({ producerId, epoch: producerEpochOf(payload, 0), firstOffset });
  }

  ownsCommand(payload: Uint8Array): boolean {
    return payload[0] === TRANSACTION_END_TAG;
  }

  applyCommand({ payload, index, baseOffset }: Frame): void {
    const begin = decodeTransactionBegin(payload);
    if (begin !== undefined) {
      this.#table.applyBegin({ ...begin, firstOffset: baseOffset });
      return;
    }
    const end = decodeTransactionEnd(payload);
    if (end === undefined) throw laterRelease(`the command at index ${index}`);
    this.#table.applyEnd(end, baseOffset);
    this.#ending.get(end.producerId)?.resolve();
    this.#ending.delete(end.producerId);
  }

  save(): Chunks | undefined {
    return this.#table.save();
  }

  restore(chunks: Chunks | undefined): void {
    this.#table.restore(chunks);
  }

  dropProposed(): void {
    const { state } = this.#context;
    const error = state.isClosed ? replicaClosed(state) : notLeader(state);
    this.#table.dropProposed();
    this.#proposedBegin = undefined;
    for (const ended of this.#ending.values()) ended.reject(error);
    this.#ending.clear();
    this.#participant.reset(error);
  }

  #end(producerId: number, outcome: TransactionOutcome): Promise<void> {
    const { replication, name } = this.#context.state;
    const { firstOffset } = present(this.#table.find(producerId), "the open transaction");
    const payload = encodeTransactionEnd({ producerId, firstOffset, outcome });
    if (!replication.propose({ kind: "command", payload, span: 0 }).ok) {
      throw new CodedError(
        "LEADER_NOT_AVAILABLE",
        `${name} cannot accept a command at the moment; retry`,
      );
    }
    const ended = Promise.withResolvers<void>();
    this.#ending.set(producerId, ended);
    return ended.promise;
  }
}

function refuseTransactions(): Promise<never> {
  return Promise.reject(new CodedError("UNSUPPORTED_VERSION", "there are no transactions here"));
}

/** Producers retry NOT_ENOUGH_REPLICAS at the same leader, and know that nothing was stored. */
function throwUnasked(error: unknown): never {
  const cause = CodedError.from(error);
  if (cause.code === "UNSUPPORTED_VERSION" || cause.code === "TRANSACTION_LIMIT") throw cause;
  const message = `the transaction's coordinator does not answer (${cause.message}); retry`;
  throw new CodedError("NOT_ENOUGH_REPLICAS", message, { cause });
}
