import {
  type Clock,
  CodedError,
  type ErrorCode,
  TRANSACTIONAL_PRODUCER_ID_MIN,
} from "@stratalog/base";
import {
  BATCH_HEADER_BYTES,
  COMPRESSIONS,
  isTransactional,
  patchBaseOffset,
  patchLeaderEpoch,
  patchLogAppendTime,
  patchMaxTimestamp,
  STORED_RECORDS_MAX,
  validateBatch,
} from "@stratalog/record-batch";
import type { BatchHeader, Compression } from "@stratalog/record-batch";
import { AppendQueue, type AppendWaiter, type PendingAppend } from "../core/append-queue.ts";
import { identityOf } from "../core/batch-identity.ts";
import type { BatchIdentity, ProducerBatch } from "../core/producer-history.ts";
import type { ProducerTable } from "../core/producer-table.ts";
import type { PartitionConfig, PartitionLimits } from "../partition-config.ts";
import type { ProduceRequest, ProduceResult } from "../ports/partition-service.ts";
import { DelayedAppends } from "./delayed-appends.ts";
import type { Deadlines } from "./deadlines.ts";
import { checkReadyLeader, notLeader, outcomeUnknown } from "./partition-errors.ts";
import type { Transactions } from "./parts/transactions.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/**
 * Whether the storage of the broker accepts more records. "busy" ends by itself; "full" needs disk
 * space.
 */
export type StoragePressure = "none" | "busy" | "full";

/** Refusals that follow from the end of the log, which only the current leader knows. */
const LOG_VERDICTS: readonly ErrorCode[] = [
  "OUT_OF_ORDER_SEQUENCE",
  "WRONG_EXPECTED_OFFSET",
  "WRONG_EXPECTED_REVISION",
  "MESSAGE_ID_CONFLICT",
];

/** Settles one produce call. */
interface Reply {
  resolve(result: ProduceResult): void;
  reject(error: CodedError): void;
}

/**
 * The write path of a leader. Everything up to the proposal happens synchronously in `produce`. So
 * the calls of one connection are stored in their order, and base offset and epoch are exact when
 * they are written into the batch. Calls that wait out backpressure (`waitsForRoom`) keep their
 * order in a queue.
 *
 * After the proposal a call has three possible outcomes: stored, unknown (leadership moved or the
 * timeout expired), or the process died.
 *
 * The Raft group reports the progress of a proposal: `onDurable` when it is on this broker's disk,
 * `onCommitIndex` when a majority has it, and `onCommitted` when it is applied here. The first two
 * come in any order.
 */
export class Appender {
  readonly #state: ReplicaProgress;
  readonly #producers: ProducerTable;
  readonly #transactions: Transactions;
  readonly #deadlines: Deadlines;
  readonly #clock: Clock;
  readonly #limits: PartitionLimits;
  readonly #pressure: () => StoragePressure;
  readonly #compressions: () => readonly Compression[];
  readonly #recordsMax: () => number;
  readonly #queue = new AppendQueue();
  readonly #delayed: DelayedAppends;
  config: PartitionConfig;

  constructor(options: {
    readonly state: ReplicaProgress;
    readonly producers: ProducerTable;
    readonly transactions: Transactions;
    readonly deadlines: Deadlines;
    readonly clock: Clock;
    readonly limits: PartitionLimits;
    readonly config: PartitionConfig;
    readonly pressure: (() => StoragePressure) | undefined;
    readonly compressions: (() => readonly Compression[]) | undefined;
    readonly recordsMax: (() => number) | undefined;
  }) {
    this.#state = options.state;
    this.#pressure = options.pressure ?? (() => "none");
    this.#compressions = options.compressions ?? (() => COMPRESSIONS);
    this.#recordsMax = options.recordsMax ?? (() => STORED_RECORDS_MAX);
    this.#producers = options.producers;
    this.#transactions = options.transactions;
    this.#deadlines = options.deadlines;
    this.#clock = options.clock;
    this.#limits = options.limits;
    this.#delayed = new DelayedAppends(options.clock, options.deadlines);
    this.config = options.config;
  }

  get pendingCount(): number {
    return this.#queue.count;
  }

  get pendingBytes(): number {
    return this.#queue.bytes;
  }

  produce(request: ProduceRequest): Promise<ProduceResult> {
    return new Promise((resolve, reject) => {
      const reply = { resolve, reject };
      // `#produce` throws only before it has proposed, so a refused batch is never stored.
      const refuse = (error: unknown): void => {
        this.#noteRefused(request.batch);
        const judgesLog = CodedError.is(error) && LOG_VERDICTS.includes(error.code);
        if (judgesLog) this.#refuseAsLeader(error, request.timeoutMs, reply);
        else reject(error);
      };
      if (request.waitsForRoom === true) {
        const attempt = (timeoutMs: number): void =>
          this.#produce({ ...request, timeoutMs }, reply);
        this.#delayed.enter({ attempt, refuse }, request.timeoutMs);
        return;
      }
      try {
        this.#produce(request, reply);
      } catch (error) {
        refuse(error);
      }
    });
  }

  /** The batch at `index` is committed and applied here: it leaves the queue. */
  onCommitted(index: number, term: number): void {
    if (this.#queue.count > 0) this.#queue.commit(index, term);
    this.#delayed.wake();
  }

  /**
   * A majority has everything that this leader of `term` proposed up to `index`: its produce calls
   * are answered. The batches are applied later, once they are also on this broker's own disk.
   */
  onCommitIndex(index: number, term: number): void {
    const last = this.#queue.acknowledge(index, term);
    if (last !== undefined) this.#state.acknowledgedBaseOffset = last.baseOffset;
  }

  /** This broker's disk has everything up to `index`, which is enough for acks "leader". */
  onDurable(index: number): void {
    this.#queue.durable(index);
  }

  /** Leadership ended, or the replica is closing. */
  loseLeadership(): void {
    this.#queue.loseAll();
    this.#delayed.wake();
  }

  #produce(request: ProduceRequest, reply: Reply): void {
    checkReadyLeader(this.#state, request.leaderEpoch);
    const header = this.#validate(request.batch);
    if (header.isTransactional) this.#transactions.checkAdmitted(header, request);
    else if (header.producerId >= TRANSACTIONAL_PRODUCER_ID_MIN)
      this.#transactions.checkPlain(header);
    const identity = identityOf(header);
    if (identity !== undefined) {
      if (request.acks !== "all") {
        throw new CodedError("INVALID_REQUEST", "an idempotent producer needs acks: all");
      }
      if (this.#answerDuplicate(request, identity, reply)) return;
    }
    if (request.refusal !== undefined) throw request.refusal;
    this.#checkExpectedOffset(request.expectedOffset);
    request.guard?.check();
    this.#checkPressure();
    request.beforeProposal?.();
    this.#propose(request, header, reply);
  }

  /**
   * Refuses a batch once a majority has confirmed this leader. Its producer concludes that the
   * batch is not stored, but the successor of a deposed leader may have it.
   */
  #refuseAsLeader(error: CodedError, timeoutMs: number, reply: Reply): void {
    const unconfirmed = (): CodedError =>
      new CodedError(
        "LEADER_NOT_AVAILABLE",
        `no majority confirms the leader of ${this.#state.name}; retry`,
      );
    const deadline = this.#deadlines.add(timeoutMs, () => reply.reject(unconfirmed()));
    const answer = (refusal: CodedError): void => {
      this.#deadlines.remove(deadline);
      reply.reject(refusal);
    };
    this.#state.replication.confirmLeadership().then(
      () => answer(error),
      () => answer(unconfirmed()),
    );
  }

  /** Keeps a new producer's later batches from overtaking the retry of this refused one. */
  #noteRefused(batch: Uint8Array): void {
    const validation = validateBatch(batch, { maxBytes: batch.length });
    const identity = validation.ok ? identityOf(validation.header) : undefined;
    if (identity !== undefined) this.#producers.refuse(identity);
  }

  #validate(batch: Uint8Array): BatchHeader {
    const maxBytes = this.config.maxMessageBytes;
    const validation = validateBatch(batch, {
      maxBytes,
      maxRecords: this.#recordsMax(),
      compressions: this.#compressions(),
    });
    if (validation.ok) return validation.header;
    const details = batch.length > maxBytes ? { maxBytes } : {};
    throw new CodedError(validation.code, `${this.#state.name}: ${validation.message}`, {
      details,
    });
  }

  /**
   * Answers a duplicate with the offset of the original batch, stored or in flight; false when the
   * batch is new.
   */
  #answerDuplicate(request: ProduceRequest, identity: BatchIdentity, reply: Reply): boolean {
    const { producerId, firstSequence } = identity;
    const verdict = this.#producers.check(identity);
    switch (verdict.kind) {
      case "next":
        return false;
      case "duplicate": {
        if (isTransactional(request.batch, 0)) this.#checkSameTransaction(identity, verdict.batch);
        const pending = this.#queue.find(verdict.batch.baseOffset);
        if (pending === undefined || pending.isAcknowledged) {
          reply.resolve(this.#result(verdict.batch, this.#state.replication.term, true));
        } else {
          this.#wait(pending.append, request, { reply, duplicate: true });
        }
        return true;
      }
      case "stale-epoch":
        throw new CodedError(
          "INVALID_PRODUCER_EPOCH",
          `producer ${producerId} sent epoch ${identity.epoch}; ${verdict.knownEpoch} has taken over`,
          { details: { producerId, producerEpoch: verdict.knownEpoch } },
        );
      case "out-of-order":
        throw new CodedError(
          "OUT_OF_ORDER_SEQUENCE",
          `producer ${producerId} sent sequence ${firstSequence} to ${this.#state.name}; ` +
            `${verdict.expectedSequence} is next`,
          { details: { producerId, sequence: firstSequence, expected: verdict.expectedSequence } },
        );
    }
  }

  /** A producer that uses a sequence again after an abort must not hear that its batch is stored. */
  #checkSameTransaction({ producerId, firstSequence }: BatchIdentity, stored: ProducerBatch): void {
    const { transactions, name } = this.#state;
    if (stored.baseOffset >= (transactions.find(producerId)?.firstOffset ?? Infinity)) return;
    throw new CodedError(
      "OUT_OF_ORDER_SEQUENCE",
      `producer ${producerId} sent sequence ${firstSequence} to ${name} in an earlier transaction`,
      { details: { producerId, sequence: firstSequence } },
    );
  }

  #checkExpectedOffset(expectedOffset: number | undefined): void {
    if (expectedOffset === undefined) return;
    const actualOffset = this.#state.replication.nextOffset;
    if (actualOffset === expectedOffset) return;
    throw new CodedError(
      "WRONG_EXPECTED_OFFSET",
      `${this.#state.name} ends at ${actualOffset}, not at ${expectedOffset}; nothing was stored`,
      { details: { expectedOffset, actualOffset } },
    );
  }

  #checkPressure(): void {
    switch (this.#pressure()) {
      case "none":
        return;
      case "busy":
        throw new CodedError("THROTTLED", "the broker's disk is behind; retry a little later");
      case "full":
        throw new CodedError(
          "STORAGE_FULL",
          "the broker's disk is full: it accepts no more records",
        );
    }
  }

  /**
   * The error for too many bytes in flight. It names the cause: a stalled local disk, a stalled
   * majority, or just fast producers.
   */
  #overloaded(): CodedError {
    const { bytes, oldestProposedAtMs, isOldestDurable } = this.#queue;
    const nowMs = this.#clock.monotonicMs();
    const waitedMs = Math.round(nowMs - (oldestProposedAtMs ?? nowMs));
    const { name } = this.#state;
    if (waitedMs > this.#limits.stalledAfterMs) {
      if (!isOldestDurable) {
        const message = `the disk of the leader of ${name} has not answered for ${waitedMs} ms`;
        return new CodedError("THROTTLED", `${message}; retry a little later`);
      }
      const message = `no majority of the replicas of ${name} has answered for ${waitedMs} ms`;
      return new CodedError("NOT_ENOUGH_REPLICAS", message);
    }
    return new CodedError("THROTTLED", `${bytes} bytes of ${name} are not stored yet; retry soon`);
  }

  #propose(request: ProduceRequest, header: BatchHeader, reply: Reply): void {
    const { replication } = this.#state;
    const { batch, maxTimestampMs = header.maxTimestamp } = request;
    const logAppendTimeMs = this.config.hasLogAppendTime ? this.#clock.wallMs() : undefined;
    let sentHeader: Uint8Array | undefined;
    if (logAppendTimeMs !== undefined) {
      sentHeader = new Uint8Array(batch.subarray(0, BATCH_HEADER_BYTES));
      patchLogAppendTime(batch, logAppendTimeMs);
    } else if (maxTimestampMs !== header.maxTimestamp) {
      patchMaxTimestamp(batch, maxTimestampMs);
    }
    patchBaseOffset(batch, 0, replication.nextOffset);
    patchLeaderEpoch(batch, 0, replication.term);
    const answer = replication.propose({ kind: "data", payload: batch, span: header.recordCount });
    if (!answer.ok) {
      // A batch that waits for room is validated again, and no producer may send the broker's time.
      if (sentHeader !== undefined) batch.set(sentHeader);
      throw this.#refused(answer.reason);
    }
    const { index, term, baseOffset } = answer;
    const identity = identityOf(header, logAppendTimeMs);
    if (identity !== undefined) this.#producers.propose(identity, baseOffset);
    if (header.isTransactional) {
      const { producerId, producerEpoch: epoch } = header;
      this.#state.transactions.propose({ producerId, epoch, firstOffset: baseOffset });
    }
    const pending: PendingAppend = {
      index,
      term,
      baseOffset,
      sizeBytes: batch.byteLength,
      proposedAtMs: this.#clock.monotonicMs(),
      logAppendTimeMs,
      waiters: new Set(),
    };
    this.#queue.push(pending);
    request.guard?.onProposed(baseOffset);
    this.#state.onProposed?.(batch);
    if (request.acks === "none") reply.resolve(this.#result(pending, term, false));
    else this.#wait(pending, request, { reply, duplicate: false });
  }

  #refused(reason: string): CodedError {
    const { name } = this.#state;
    if (reason === "overloaded") return this.#overloaded();
    if (reason === "transferring") {
      return new CodedError("LEADER_NOT_AVAILABLE", `${name} is being handed over; retry`);
    }
    return notLeader(this.#state);
  }

  #wait(
    pending: PendingAppend,
    request: ProduceRequest,
    call: { readonly reply: Reply; readonly duplicate: boolean },
  ): void {
    const { reply, duplicate } = call;
    const waiter: AppendWaiter = {
      acks: request.acks === "leader" ? "leader" : "all",
      onStored: (stored) => {
        this.#deadlines.remove(deadline);
        reply.resolve(this.#result(stored, stored.term, duplicate));
      },
      onLost: () => {
        this.#deadlines.remove(deadline);
        reply.reject(outcomeUnknown(this.#state));
      },
    };
    const deadline = this.#deadlines.add(request.timeoutMs, () => {
      pending.waiters.delete(waiter);
      const message = `${this.#state.name} did not store the batch within ${request.timeoutMs} ms`;
      reply.reject(new CodedError("REQUEST_TIMED_OUT", `${message}; it may still do so`));
    });
    pending.waiters.add(waiter);
  }

  #result(
    { baseOffset, logAppendTimeMs }: Pick<PendingAppend, "baseOffset" | "logAppendTimeMs">,
    leaderEpoch: number,
    duplicate: boolean,
  ): ProduceResult {
    const logStartOffset = this.#state.startOffset;
    return { baseOffset, leaderEpoch, logStartOffset, duplicate, logAppendTimeMs };
  }
}
