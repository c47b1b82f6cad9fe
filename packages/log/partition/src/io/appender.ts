import {
  assert,
  type Clock,
  CodedError,
  type ErrorCode,
  TRANSACTIONAL_PRODUCER_ID_MIN,
} from "@stratalog/base";
import {
  BATCH_HEADER_BYTES,
  isTransactional,
  patchBaseOffset,
  patchLeaderEpoch,
  patchLogAppendTime,
  patchMaxTimestamp,
  STORED_RECORDS_MAX,
  validateBatch,
} from "@stratalog/record-batch";
import type { BatchHeader } from "@stratalog/record-batch";
import { AppendQueue, type AppendWaiter, type PendingAppend } from "../core/append-queue.ts";
import { identityOf } from "../core/batch-identity.ts";
import type { BatchIdentity, ProducerBatch } from "../core/producer-history.ts";
import type { ProducerTable } from "../core/producer-table.ts";
import type { PartitionConfig, PartitionLimits } from "../partition-config.ts";
import type { ProduceRequest, ProduceResult } from "../ports/partition-service.ts";
import { confirmLeader } from "./confirm-leader.ts";
import { DelayedAppends } from "./delayed-appends.ts";
import type { Deadlines } from "./deadlines.ts";
import { checkPressure, type StoragePressure, tooMuchInFlight } from "./overload-errors.ts";
import { checkReadyLeader, handedOver, notLeader, outcomeUnknown } from "./partition-errors.ts";
import type { Transactions } from "./parts/transactions.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/**
 * Refusals that follow from the end of the log, which only the current leader knows. The producer
 * concludes that its batch is not stored, but the successor of a deposed leader may have it.
 */
const LOG_VERDICTS: readonly ErrorCode[] = [
  "OUT_OF_ORDER_SEQUENCE",
  "WRONG_EXPECTED_OFFSET",
  "WRONG_EXPECTED_REVISION",
  "MESSAGE_ID_CONFLICT",
];

/** Longer than a round trip between distant brokers, with its fsync. */
const STUCK_AFTER_MS = 500;

/** Settles one produce call. */
interface Reply {
  readonly resolve: (result: ProduceResult) => void;
  readonly reject: (error: CodedError) => void;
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
  readonly #queue = new AppendQueue();
  readonly #delayed: DelayedAppends;
  readonly #refusal: () => CodedError | undefined;
  readonly #onFatal: (error: Error) => void;
  /** When the oldest proposal last got further: onto this broker's disk, or out of the queue. */
  #movedAtMs = Number.NEGATIVE_INFINITY;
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
    /** Why the partition takes no records now, such as a full queue. */
    readonly refusal: () => CodedError | undefined;
    readonly onFatal: (error: Error) => void;
  }) {
    this.#onFatal = options.onFatal;
    this.#refusal = options.refusal;
    this.#state = options.state;
    this.#pressure = options.pressure ?? (() => "none");
    this.#producers = options.producers;
    this.#transactions = options.transactions;
    this.#deadlines = options.deadlines;
    this.#clock = options.clock;
    this.#limits = options.limits;
    this.#delayed = new DelayedAppends(this.#clock, this.#deadlines, () => this.#queue.count > 0);
    this.config = options.config;
  }

  get pendingCount(): number {
    return this.#queue.count;
  }

  get pendingBytes(): number {
    return this.#queue.bytes;
  }

  get isStuck(): boolean {
    if (!this.#state.replication.isLeaderReady) return true;
    const { isOldestDurable, isOldestAcknowledged } = this.#queue;
    const awaitsMajority = isOldestDurable && !isOldestAcknowledged;
    return awaitsMajority && this.#stalledMs(STUCK_AFTER_MS) !== undefined;
  }

  produce(request: ProduceRequest): Promise<ProduceResult> {
    return new Promise((resolve, reject) => {
      const reply = { resolve, reject };
      // `#produce` refuses only before it has proposed, so a refused batch is never stored.
      const refuse = (error: unknown): void => {
        this.#noteRefused(request.batch);
        const judgesLog = CodedError.is(error) && LOG_VERDICTS.includes(error.code);
        if (judgesLog) this.#asConfirmedLeader(reply, request).reject(error);
        else reject(error);
      };
      const { waitsForRoom = false } = request;
      let header: BatchHeader | undefined;
      const attempt = (timeoutMs: number): CodedError | undefined => {
        try {
          checkReadyLeader(this.#state, request.leaderEpoch);
          header ??= this.#validate(request.batch);
          const timed = timeoutMs === request.timeoutMs ? request : { ...request, timeoutMs };
          this.#produce(timed, header, reply);
        } catch (error) {
          // Waiting does not cure a refusal that came with the request, whatever its code.
          const mayWait = waitsForRoom && error !== request.refusal;
          const waitedMs = request.timeoutMs - timeoutMs;
          if (mayWait && CodedError.is(error) && this.#passesSoon(error, waitedMs)) return error;
          refuse(error);
        }
        return undefined;
      };
      if (waitsForRoom) this.#delayed.enter({ attempt, refuse }, request.timeoutMs);
      else attempt(request.timeoutMs);
    });
  }

  /** The batch at `index` is committed and applied here: it leaves the queue. */
  onCommitted(index: number, term: number): void {
    if (this.#queue.count > 0) {
      this.#queue.commit(index, term);
      this.#movedAtMs = this.#clock.monotonicMs();
    }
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
    const { count, isOldestDurable } = this.#queue;
    if (count > 0 && !isOldestDurable) this.#movedAtMs = this.#clock.monotonicMs();
    this.#queue.durable(index);
  }

  /** Leadership ended, or the replica is closing. */
  loseLeadership(): void {
    this.#queue.loseAll();
    this.#delayed.wake();
  }

  /**
   * Whether a batch waits instead of being refused. Clients learn of a new leader before its first
   * entry is committed, which takes long under load, and would send their batches over and over.
   */
  #passesSoon({ code }: CodedError, waitedMs: number): boolean {
    if (code !== "LEADER_NOT_AVAILABLE") return code === "THROTTLED";
    return !this.#state.replication.isLeaderReady && waitedMs < this.#limits.stalledAfterMs;
  }

  #produce(request: ProduceRequest, header: BatchHeader, reply: Reply): void {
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
    const refusal = request.refusal ?? this.#refusal();
    if (refusal !== undefined) throw refusal;
    this.#checkExpectedOffset(request.expectedOffset);
    request.guard?.check();
    checkPressure(this.#pressure());
    request.beforeProposal?.();
    this.#propose(request, header, reply);
  }

  /** Holds an answer back until a majority has confirmed that this replica still leads. */
  #asConfirmedLeader(reply: Reply, { timeoutMs }: ProduceRequest): Reply {
    const confirmed = confirmLeader(this.#state, this.#deadlines, timeoutMs).catch(reply.reject);
    // After a failed confirmation the call is settled, so the answer has no effect.
    return {
      resolve: (result) => void confirmed.then(() => reply.resolve(result)),
      reject: (error) => void confirmed.then(() => reply.reject(error)),
    };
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
      maxRecords: STORED_RECORDS_MAX,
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
        let answer = reply;
        if (isTransactional(request.batch, 0)) {
          this.#checkSameTransaction(identity, verdict.batch);
          // A successor may have aborted the original, and this batch be of the next transaction.
          // The original's commit does not rule that out: its acknowledgements may arrive late.
          answer = this.#asConfirmedLeader(reply, request);
        }
        const pending = this.#queue.find(verdict.batch.baseOffset);
        if (pending === undefined || pending.isAcknowledged) {
          answer.resolve(this.#result(verdict.batch, this.#state.replication.term, true));
        } else {
          this.#wait(pending.append, request, { reply: answer, duplicate: true });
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

  /** For how long the proposals have stood still. Undefined while they move, however slowly. */
  #stalledMs(afterMs = this.#limits.stalledAfterMs): number | undefined {
    const nowMs = this.#clock.monotonicMs();
    const stillMs = nowMs - Math.max(this.#queue.oldestProposedAtMs ?? nowMs, this.#movedAtMs);
    return stillMs > afterMs ? Math.round(stillMs) : undefined;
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
    const { nextOffset, term: leaderEpoch } = replication;
    patchBaseOffset(batch, 0, nextOffset);
    patchLeaderEpoch(batch, 0, leaderEpoch);
    const proposal = { kind: "data", payload: batch, span: header.recordCount } as const;
    const answer = this.#transactions.begin(header) ?? replication.propose(proposal);
    if (!answer.ok) {
      // A refused batch is validated again, and no producer may send the broker's time.
      if (sentHeader !== undefined) batch.set(sentHeader);
      if (answer.reason === "not-leader") throw notLeader(this.#state);
      if (answer.reason === "transferring") throw handedOver(this.#state);
      throw tooMuchInFlight(this.#state.name, this.#queue, this.#stalledMs());
    }
    try {
      assert(answer.baseOffset === nextOffset, "a batch and its frame have different offsets");
      assert(answer.term === leaderEpoch, "a batch and its frame have different leader epochs");
      const pending = this.#track(request, header, answer, logAppendTimeMs);
      if (request.acks === "none") reply.resolve(this.#result(pending, answer.term, false));
      else this.#wait(pending, request, { reply, duplicate: false });
    } catch (error) {
      // The batch is in the log, but perhaps not among its producer's batches. A broker that went on
      // would store the producer's retry a second time.
      this.#onFatal(CodedError.from(error));
      reply.reject(outcomeUnknown(this.#state));
    }
  }

  /** Records a batch that was just proposed. */
  #track(
    request: ProduceRequest,
    header: BatchHeader,
    { index, term, baseOffset }: Pick<PendingAppend, "index" | "term" | "baseOffset">,
    logAppendTimeMs: number | undefined,
  ): PendingAppend {
    const { batch } = request;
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
    return pending;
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
