import { CodedError } from "@stratalog/base";
import type { PartitionQueue } from "../produce/core/partition-queue.ts";
import { partitionName } from "../core/topic-partition.ts";
import { TransactionAttempt } from "../groups/core/transaction-attempt.ts";
import type { Cluster } from "../connection/cluster.ts";
import { handled } from "../produce/field-encoding.ts";
import type { SendGate } from "../produce/producer-options.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import type { EnqueueOptions, SendBatch } from "../produce/producer-requests.ts";
import type { SendResult } from "../core/send-result.ts";
import type { LinkLimits } from "../connection/coordinator-link.ts";
import type {
  ClaimedOffset,
  KnownOutcome,
  OffsetClaim,
  OffsetOwner,
} from "../groups/transactional-offsets.ts";
import { abortedBy } from "./endings.ts";
import type { WriterSession } from "./writer-session.ts";

/** The producer that sends the records of transactions, until one of them does not commit. */
export interface RecordWriter {
  send(record: ProducerRecord): Promise<SendResult>;
  sendBatch(batch: SendBatch<unknown, unknown>): Promise<readonly SendResult[]>;
  enqueue(record: ProducerRecord, options: EnqueueOptions): void | Promise<void>;
  flush(): Promise<void>;
  close(options: { readonly timeoutMs: number }): Promise<void>;
}

/**
 * A transaction from its start to its end. It lists a partition at the coordinator before a batch
 * goes there, and counts the writes that the commit must wait for. Its first failure is final: from
 * then on nothing is sent.
 */
export class RunningTransaction {
  readonly attempt: TransactionAttempt;
  readonly #cluster: Cluster;
  readonly #session: WriterSession;
  readonly #writer: RecordWriter;
  readonly #controller = new AbortController();
  readonly #ended = Promise.withResolvers<void>();
  /** Whether the coordinator has listed a queue's partition; false while it is being asked. */
  readonly #isListed = new Map<PartitionQueue, boolean>();
  readonly #groupIds = new Set<string>();
  /** What the next Add lists, and what it then releases. */
  #wanted: { queues: PartitionQueue[]; groupIds: string[]; wake: (() => void)[] } | undefined;
  #adding: Promise<void> | undefined;
  readonly #claims: OffsetClaim[] = [];
  /** The checks that the claims must pass before their offsets are sent. */
  readonly #claimChecks: Promise<unknown>[] = [];
  #pendingCount = 0;
  #drained: PromiseWithResolvers<void> | undefined;
  #isSealed = false;
  #isPrepared = false;
  #isUsed = false;
  #failure: CodedError | undefined;

  constructor(cluster: Cluster, session: WriterSession, writer: RecordWriter) {
    this.#cluster = cluster;
    this.#session = session;
    this.#writer = writer;
    this.attempt = new TransactionAttempt(session);
  }

  /** Aborts when the transaction can no longer commit. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Whether a write is waiting for its acknowledgement. */
  get isWriting(): boolean {
    return this.#pendingCount > 0;
  }

  /** Whether anything was written, so that the transaction needs an end. */
  get isUsed(): boolean {
    return this.#isUsed;
  }

  /** Whether the coordinator may know of it. */
  get isOpened(): boolean {
    return this.#adding !== undefined;
  }

  /** Whether every write was acknowledged, so that the commit may be requested. */
  get isPrepared(): boolean {
    return this.#isPrepared;
  }

  /** TRANSACTION_ABORTED or PRODUCER_FENCED, once it cannot commit any more. */
  get failure(): CodedError | undefined {
    return this.#failure;
  }

  /** Starts a write that the commit waits for. If it fails, so does the transaction. */
  write<T>(start: (writer: RecordWriter) => Promise<T>): Promise<T> {
    if (this.#isPrepared || (this.#isSealed && this.#failure === undefined)) {
      const late = new CodedError(
        "INVALID_TRANSACTION_STATE",
        "tx was used after its function had returned: await everything that uses it",
      );
      if (this.#isPrepared) return Promise.reject(late);
      this.fail(late);
    }
    if (this.#failure !== undefined) return handled(Promise.reject(this.#failure));
    this.#isUsed = true;
    return handled(this.#track(start));
  }

  /** Lists a group ahead of its offsets. */
  listGroup(groupId: string): void {
    if (this.#groupIds.has(groupId)) return;
    this.#groupIds.add(groupId);
    this.#nextAdd().groupIds.push(groupId);
  }

  /** Adds offsets, within a `write`. They are sent once, at the end, so that none arrives late. */
  async claim(claim: OffsetClaim): Promise<void> {
    this.listGroup(claim.owner.groupId);
    claim.owner.hold(this.#ended.promise);
    this.#claims.push(claim);
    const checking = Promise.all([
      claim.join?.(this.attempt, this.signal),
      checkSameCluster(this.#cluster, claim.owner, this.signal),
    ]);
    this.#claimChecks.push(checking);
    await checking;
  }

  readonly gate: SendGate = (queue, sender) => {
    if (this.#failure !== undefined) return false;
    const isListed = this.#isListed.get(queue);
    if (isListed === undefined) {
      this.#isListed.set(queue, false);
      const { queues, wake } = this.#nextAdd();
      queues.push(queue);
      wake.push(() => sender.markDirty(queue));
    }
    if (isListed !== true) return false;
    if (!queue.sequencer.needsIdentity) return true;
    // The leader has refused the sequencer's numbers, and other numbers could store a record twice.
    const refusal = queue.sequencer.batches().find(({ lastError }) => lastError)?.lastError;
    this.fail(refusal ?? new CodedError("OUT_OF_ORDER_SEQUENCE", "a batch is out of order"));
    return false;
  };

  /** Makes the transaction unable to commit, and fails its writes. Returns its first failure. */
  fail(cause: unknown): CodedError {
    if (this.#failure !== undefined) return this.#failure;
    this.#failure = abortedBy(CodedError.from(cause));
    this.attempt.hasFailed = true;
    // After the request to commit, the cause itself says how the transaction has ended.
    this.#controller.abort(this.#isPrepared ? cause : this.#failure);
    // The writes have the failure already.
    if (this.#isUsed) void handled(this.#writer.close({ timeoutMs: 0 }));
    return this.#failure;
  }

  /** Takes no more writes. Resolves when all records and offsets are acknowledged. */
  async prepare(): Promise<void> {
    this.#isSealed = true;
    const hasUnawaited = this.#pendingCount > 0;
    if (this.#claims.length > 0) void handled(this.#track(() => this.#commitOffsets()));
    if (this.#pendingCount > 0) {
      this.#drained = Promise.withResolvers<void>();
      await this.#drained.promise;
      // A write that is chained to the last one must abort the transaction, not miss its commit.
      if (hasUnawaited) await this.#endOfTurn();
    }
    if (this.#failure !== undefined) throw this.#failure;
    this.#isPrepared = true;
  }

  /** Resolves when no Add is on its way. */
  async quiet(): Promise<void> {
    await this.#adding;
  }

  end(outcome: KnownOutcome): void {
    for (const claim of this.#claims) claim.onEnded(outcome);
    this.#ended.resolve();
  }

  async #track<T>(start: (writer: RecordWriter) => Promise<T>): Promise<T> {
    this.#pendingCount++;
    try {
      return await start(this.#writer);
    } catch (error) {
      throw this.fail(error);
    } finally {
      if (--this.#pendingCount === 0) this.#drained?.resolve();
    }
  }

  /** One Add lists everything that was wanted in a turn, or while the Add before it was away. */
  #nextAdd() {
    if (this.#wanted !== undefined) return this.#wanted;
    this.#wanted = { queues: [], groupIds: [], wake: [] };
    this.#adding = this.#add(this.#adding).catch((error: unknown) => void this.fail(error));
    return this.#wanted;
  }

  async #add(before: Promise<void> | undefined): Promise<void> {
    await Promise.all([before, this.#endOfTurn()]);
    const wanted = this.#wanted;
    this.#wanted = undefined;
    if (wanted === undefined || this.#failure !== undefined) return;
    const session = this.#session;
    const participants = { partitions: wanted.queues, groupIds: wanted.groupIds };
    if (before === undefined) await session.open(participants, this.#limits());
    else await session.add(participants, this.#limits());
    const { identity } = session;
    for (const queue of wanted.queues) {
      // The sequencer has sent nothing in this transaction yet.
      if (identity !== undefined && queue.sequencer.identity !== identity) {
        queue.sequencer.setIdentity(identity);
      }
      this.#isListed.set(queue, true);
    }
    for (const wake of wanted.wake) wake();
  }

  async #commitOffsets(): Promise<void> {
    await Promise.all([this.#adding, ...this.#claimChecks]);
    if (this.#failure !== undefined) return;
    for (const claim of this.#claims) claim.check();
    const commits = mergeClaims(this.#claims)
      .filter(({ offsets }) => offsets.length > 0)
      .map((claim) => claim.owner.commitPending(claim, this.#session.writer, this.#limits()));
    await Promise.all(commits);
    // A member that has joined again may have read the old offsets before these arrived.
    for (const claim of this.#claims) claim.check();
  }

  #limits(): LinkLimits {
    return { leftMs: this.#cluster.timeLeft(), signal: this.#controller.signal };
  }

  #endOfTurn(): Promise<void> {
    return new Promise((resolve) => this.#cluster.environment.timers.endOfTurn(resolve));
  }
}

/** Throws CLUSTER_ID_MISMATCH for a consumer whose client is connected to another cluster. */
async function checkSameCluster(
  cluster: Cluster,
  owner: OffsetOwner,
  signal: AbortSignal,
): Promise<void> {
  if (owner.cluster === cluster) return;
  const [ours, theirs] = await Promise.all(
    [cluster, owner.cluster].map(async (each) => {
      if (each.cache.clusterId === undefined) await each.refresh([], signal);
      return each.cache.clusterId;
    }),
  );
  if (ours === theirs || ours === undefined || theirs === undefined) return;
  throw new CodedError(
    "CLUSTER_ID_MISMATCH",
    `the consumer of group ${owner.groupId} reads cluster ${theirs}, and the transaction belongs to ` +
      `cluster ${ours}. A transaction cannot span clusters: call consumer.commit after it instead`,
  );
}

/** One claim for each consumer: the last offset of each partition, and the first member epoch. */
function mergeClaims(claims: readonly OffsetClaim[]): readonly OffsetClaim[] {
  const merged = new Map<OffsetOwner, { first: OffsetClaim; last: Map<string, ClaimedOffset> }>();
  for (const claim of claims) {
    const known = merged.getOrInsertComputed(claim.owner, () => ({
      first: claim,
      last: new Map(),
    }));
    for (const each of claim.offsets) known.last.set(partitionName(each), each);
  }
  return [...merged.values()].map(({ first, last }) => ({ ...first, offsets: [...last.values()] }));
}
