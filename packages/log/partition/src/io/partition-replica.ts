import { assert, CodedError } from "@stratalog/base";
import type {
  Frame,
  GroupListener,
  GroupRole,
  InstalledSnapshot,
  Replication,
} from "@stratalog/raft-host";
import {
  type AbortedRange,
  BATCH_HEADER_BYTES,
  belongsToTransaction,
} from "@stratalog/record-batch";
import type { TransactionStatus } from "@stratalog/transactions";
import {
  type PartitionSnapshot,
  reachesLog,
  type SnapshotEnd,
} from "../core/partition-snapshot.ts";
import { hasOverdueRecords } from "../core/overdue-records.ts";
import { PARTITION_LIMITS, type PartitionConfig } from "../partition-config.ts";
import type {
  EpochEnd,
  EpochQuery,
  FetchRequest,
  FetchResult,
  ListedOffset,
  OffsetTarget,
  OpenTransaction,
  PartitionBounds,
  PartitionStatus,
  PartitionService,
  ProduceRequest,
  ProduceResult,
  ProducerStatus,
  PartitionReadRequest,
  RecordDeletion,
  RecordImport,
} from "../ports/partition-service.ts";
import type { AcceptedLease, LeaseOffer } from "../ports/rack-routes.ts";
import { Appender } from "./appender.ts";
import { type ImportContext, importRecords } from "./import-records.ts";
import type {
  CloseReason,
  CompactionHold,
  ErasureHold,
  PartDefinitions,
  PartOwner,
  PartsOf,
  RewriteLimit,
} from "./parts/part.ts";
import { PartSet } from "./parts/part-set.ts";
import { PartStore } from "./parts/part-store.ts";
import { checkLeader } from "./partition-errors.ts";
import { ReadLease } from "./read-lease.ts";
import { Reader } from "./reader.ts";
import type { PartitionReplicaOptions } from "./replica-options.ts";
import { ReplicaProgress } from "./replica-progress.ts";

/** A replica that was just opened, and the parts that were added to it. */
export interface OpenedReplica<Definitions extends PartDefinitions> {
  readonly replica: PartitionReplica;
  readonly parts: PartsOf<Definitions>;
}

/**
 * One replica of one partition. It turns the committed entries of its Raft group into offsets,
 * a high watermark and the state of its parts. The leader serves producers and consumers.
 *
 * Order of calls: `open`, pass it to the Raft group as listener with `appliedIndex`, `attach` the
 * group, `close`.
 */
export class PartitionReplica implements PartitionService, GroupListener, PartOwner {
  readonly #state: ReplicaProgress;
  readonly #parts: PartSet;
  readonly #appender: Appender;
  readonly #reader: Reader;
  readonly #lease: ReadLease;
  readonly #importing: ImportContext;
  readonly #compaction: PartitionReplicaOptions["compaction"];
  readonly #recentMigrationMs: PartitionReplicaOptions["recentMigrationMs"];
  readonly #availableCallbacks = new Set<() => void>();
  /** Term in which this replica leads, according to the last `onRole`; 0 when it does not. */
  #leadingTerm = 0;
  #announcedOpen: OpenTransaction | undefined;

  private constructor(
    options: PartitionReplicaOptions,
    definitions: PartDefinitions,
    store: PartStore | undefined,
    snapshot: PartitionSnapshot | undefined,
  ) {
    const { log, clock, deadlines, logger, askCoordinator } = options;
    this.#compaction = options.compaction;
    this.#recentMigrationMs = options.recentMigrationMs;
    this.#state = new ReplicaProgress({
      topic: options.topic,
      partition: options.partition,
      log,
      appliedIndex: Math.max(snapshot?.index ?? 0, log.firstIndex - 1),
      appliedEndOffset: snapshot?.nextOffset ?? log.logStartOffset,
    });
    const limits = { ...PARTITION_LIMITS, ...options.limits };
    const shared = { clock, deadlines, limits, logger, state: this.#state };
    const isDiskFull = (): boolean => options.pressure?.() === "full";
    const stored = { store, snapshot, isDiskFull };
    this.#parts = new PartSet(shared, {
      definitions,
      askCoordinator,
      producerBudget: options.producerBudget,
      ...stored,
    });
    const { config, pressure } = options;
    const producers = this.#parts.producers.table;
    const { transactions } = this.#parts;
    this.#appender = new Appender({
      refusal: () => this.#parts.refusal,
      onFatal: options.onFatal,
      config,
      pressure,
      producers,
      transactions,
      ...shared,
    });
    this.#lease = new ReadLease(this.#state, deadlines, () => this.#notifyAvailable());
    this.#reader = new Reader({
      transactions,
      lease: this.#lease,
      racks: options.racks,
      ...shared,
    });
    this.#importing = { ...shared, pressure, onAvailable: (call) => this.onAvailable(call) };
    this.#parts.attach(this);
  }

  /**
   * Loads the newest snapshot. The Raft group then replays the entries after it. `definitions` are
   * the parts besides the built-in ones; every replica of a partition needs the same.
   */
  static async open<Definitions extends PartDefinitions>(
    options: PartitionReplicaOptions,
    definitions?: Definitions,
  ): Promise<OpenedReplica<Definitions>> {
    const store = options.snapshots && new PartStore(options.snapshots);
    const snapshot = usableSnapshot(await store?.load(), options);
    const replica = new PartitionReplica(options, definitions ?? {}, store, snapshot);
    // The cast is safe: each part was created by the definition of its name.
    return { replica, parts: replica.#parts.added as PartsOf<Definitions> };
  }

  /**
   * The Raft group delivers committed frames after this index. It is never above what the local log
   * knows to be committed, which after a crash may be less than the snapshot covers. Each part
   * skips the frames that it has.
   */
  get appliedIndex(): number {
    return this.#state.log.appliedIndex;
  }

  attach(replication: Replication): void {
    this.#state.attach(replication);
    this.#parts.update();
  }

  get isLeader(): boolean {
    return this.#state.isLeader;
  }

  get leaderEpoch(): number {
    return this.#state.replication.term;
  }

  get isStuck(): boolean {
    return this.#appender.isStuck;
  }

  get highWatermark(): number {
    return this.#state.highWatermark;
  }

  get stableOffset(): number {
    return this.#state.stableOffset;
  }

  get logStartOffset(): number {
    return this.#state.startOffset;
  }

  /** Where the partition begins once the deletions that this leader has proposed are applied. */
  get proposedStartOffset(): number {
    return Math.max(this.logStartOffset, this.#parts.logStart.proposedOffset);
  }

  /** The records below it are deleted, or archived and needed by no part: no disk must keep them. */
  droppableOffset(): number {
    const archived = this.#state.archive?.droppableOffset ?? 0;
    return Math.max(this.logStartOffset, Math.min(archived, this.#parts.firstNeededOffset()));
  }

  /** Compaction leaves the records from this offset on, because a part needs them. */
  get compactableOffset(): number {
    return this.#parts.compactableOffset;
  }

  get compactionHold(): CompactionHold | undefined {
    return this.#parts.compactionHold;
  }

  /** With the last entry that the parts reflect, which after a restart is beyond `appliedIndex`. */
  get erasureHold(): (ErasureHold & { readonly index: number }) | undefined {
    const hold = this.#parts.erasureHold;
    return hold && { ...hold, index: this.#state.appliedIndex };
  }

  get erasureLimit(): RewriteLimit {
    return this.#parts.erasureLimit;
  }

  get logEndOffset(): number {
    return this.#state.log.nextOffset;
  }

  get bounds(): PartitionBounds {
    return this.#reader.bounds;
  }

  produce(request: ProduceRequest): Promise<ProduceResult> {
    const { batch } = request;
    if (batch.length < BATCH_HEADER_BYTES || !belongsToTransaction(batch, 0)) {
      return this.#append(request);
    }
    return new Promise((resolve) => {
      this.#parts.transactions.hold(request, (refusal) => resolve(this.#append(request, refusal)));
    });
  }

  importRecords(range: RecordImport): Promise<void> {
    return importRecords(this.#importing, range);
  }

  /** Lets a transaction that its coordinator has announced write without a query. */
  admitTransaction(producerId: number, opened: TransactionStatus): void {
    this.#parts.transactions.admitTransaction(producerId, opened);
  }

  /**
   * Ends a producer's transaction here if its coordinator has decided it. Rejects unless
   * this replica leads.
   */
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void> {
    return this.#parts.transactions.endTransaction(producerId, decided);
  }

  fetch(request: FetchRequest): Promise<FetchResult> {
    return this.#reader.fetch(request);
  }

  read(request: PartitionReadRequest): FetchResult | Promise<FetchResult> {
    return this.#reader.read(request);
  }

  listOffset(target: OffsetTarget, leaderEpoch?: number): Promise<ListedOffset> {
    return this.#reader.listOffset(target, leaderEpoch);
  }

  deleteRecords(deletion: RecordDeletion): Promise<number> {
    return this.#parts.logStart.delete(deletion);
  }

  endOfEpoch(query: EpochQuery): EpochEnd | undefined {
    return this.#reader.endOfEpoch(query);
  }

  epochOf(offset: number): number {
    return this.#state.log.epochOf(offset);
  }

  onAvailable(callback: () => void): () => void {
    this.#availableCallbacks.add(callback);
    return () => {
      this.#availableCallbacks.delete(callback);
    };
  }

  takeLease(offer: LeaseOffer): AcceptedLease | undefined {
    return this.#lease.take(offer);
  }

  /** Tells the sessions that a download from the archive has ended, or that a route is known. */
  announceRecords(): void {
    this.#notifyAvailable();
  }

  /** Sets the topic's name, which errors tell clients. A restore can change it. */
  rename(topic: string): void {
    this.#state.topic = topic;
  }

  /** Applies changed topic settings, and gives the parts their current settings. */
  updateConfig(config: PartitionConfig): void {
    this.#appender.config = config;
    this.#parts.update();
  }

  /**
   * Proposes to delete the records below an offset on all replicas, as far as no part needs them.
   * Returns whether anything was proposed, which only a leader can do.
   */
  proposeLogStart(offset: number): boolean {
    const { startOffset, highWatermark } = this.#state;
    assert(offset <= highWatermark, () => `log start ${offset} above the high watermark`);
    const freeOffset = Math.min(offset, this.#parts.firstNeededOffset());
    return this.isLeader && freeOffset > startOffset && this.#parts.logStart.propose(freeOffset);
  }

  /**
   * Drops records below a leader's `droppableOffset` from this disk. The command for it may be far
   * ahead in the log, after records that this replica has no space for. It drops nothing above its
   * own high watermark, and the log start never decreases.
   */
  forgetBelow(offset: number): void {
    if (!this.#state.isClosed) this.#parts.logStart.forgetBelow(offset);
  }

  /** Maintains the parts and, on the leader, deletes expired records. Call it every second. */
  maintain(mayExpire: boolean = true): void {
    this.#parts.maintain(mayExpire);
    // A new leader learns whose transaction holds its readers only after they have begun to wait.
    const { oldestOpen } = this.#parts.transactions;
    if (oldestOpen !== this.#announcedOpen && this.isLeader) this.#notifyAvailable();
    this.#announcedOpen = oldestOpen;
    this.#state.log.closeIfDue?.();
    const { config } = this.#appender;
    if (!this.isLeader || !mayExpire) return;
    if (config.retentionMs >= 0) this.#parts.logStart.beginNextSegment();
    const hasRetention = config.retentionMs >= 0 || config.retentionBytes >= 0;
    if (hasRetention && !this.keepsOverdueRecords()) this.#parts.logStart.expire(config);
  }

  /** Whether retention pauses, because the migration must not delete records. */
  keepsOverdueRecords(): boolean {
    const migratedMs = this.#recentMigrationMs?.();
    const { log, archive, startOffset } = this.#state;
    // A tiered partition expires by its objects, as it did before.
    if (migratedMs === undefined || archive?.segments !== undefined) return false;
    const stored = { segments: log.segments(), startOffset };
    return hasOverdueRecords(stored, this.#appender.config, migratedMs);
  }

  describe(): PartitionStatus {
    const { sizeBytes, storedBytes = sizeBytes, compressionBacklogBytes = 0 } = this.#state.log;
    return {
      isLeader: this.isLeader,
      leaderEpoch: this.leaderEpoch,
      logStartOffset: this.logStartOffset,
      highWatermark: this.highWatermark,
      logEndOffset: this.logEndOffset,
      sizeBytes,
      storedBytes,
      compressionBacklogBytes,
      producerCount: this.#parts.producers.table.size,
      stableOffset: this.stableOffset,
      openTransactionCount: this.#state.transactions.open.size,
      abortedTransactionCount: this.#state.transactions.aborted.count,
      pendingAppendCount: this.#appender.pendingCount,
      pendingAppendBytes: this.#appender.pendingBytes,
      fetchWaiterCount: this.#reader.waiterCount,
      compaction: this.#compaction?.(),
      archive: this.#state.archive?.status,
    };
  }

  describeProducers(): readonly ProducerStatus[] {
    checkLeader(this.#state, undefined);
    return [...this.#parts.producers.table.entries()].map(([producerId, entry]) => ({
      producerId,
      epoch: entry.history.epoch,
      lastSequence: entry.history.batches.at(-1)?.lastSequence ?? -1,
      lastOffset: entry.history.batches.at(-1)?.baseOffset,
      seenWallMs: entry.seenWallMs,
      openOffset: this.#state.transactions.open.get(producerId)?.firstOffset,
    }));
  }

  /** Whether a batch of the log belongs to a transaction that is known to be aborted. */
  isAborted(batch: Uint8Array): boolean {
    return this.#state.transactions.isAborted(batch);
  }

  /** The aborted transactions that may still have batches in some replica's log. */
  abortedRanges(): readonly AbortedRange[] {
    return this.#state.transactions.aborted.all();
  }

  /** Stores the parts durably, so that no restart needs an applied frame. False if that failed. */
  saveSnapshot(): Promise<boolean> {
    // A successor may have stored a newer snapshot.
    if (this.#state.isClosed) return Promise.resolve(false);
    return this.#parts.save({ isSynced: true });
  }

  /** The batches from which another replica must be able to rebuild the producers' sequences. */
  producerOffsets(): readonly number[] {
    return this.#parts.producers.table.offsets();
  }

  onCommitted(frames: readonly Frame[]): void {
    const { lastIndex } = this.#state.log;
    assert((frames.at(-1)?.index ?? 0) <= lastIndex, "the high watermark would pass the log's end");
    const { oldest } = this.#state.transactions;
    let isMoreVisible = false;
    for (const frame of frames) {
      if (frame.kind === "data" && frame.index > this.#state.appliedIndex) {
        this.#state.committedBytes += frame.payload.byteLength;
      }
      this.#parts.apply(frame);
      const isVisible = this.#state.advance(frame.index, frame.baseOffset + frame.span);
      isMoreVisible ||= isVisible;
      if (frame.kind === "data") this.#appender.onCommitted(frame.index, frame.term);
    }
    const hasOldestEnded = oldest !== undefined && oldest !== this.#state.transactions.oldest;
    if (hasOldestEnded) this.#reader.wakeAll();
    else this.#reader.onApplied();
    if (isMoreVisible || hasOldestEnded) this.#notifyAvailable();
    this.#parts.onApplied();
  }

  onRole(change: GroupRole): void {
    this.#lease.end();
    const leadingTerm = change.role === "leader" ? change.term : 0;
    const wasLeading = this.#leadingTerm !== 0;
    if (leadingTerm === this.#leadingTerm) return;
    this.#leadingTerm = leadingTerm;
    if (wasLeading) this.#loseLeadership();
    else this.#notifyAvailable();
  }

  onCommitIndex(index: number, term: number): void {
    this.#appender.onCommitIndex(index, term);
  }

  onDurable(lastIndex: number): void {
    if (this.#appender.pendingCount > 0) this.#appender.onDurable(lastIndex);
  }

  /** The snapshot for a follower that is so far behind that it must restart at `nextOffset`. */
  describeLogStart(nextOffset: number): Uint8Array {
    return this.#parts.handOver({ index: this.#state.log.firstIndex - 1, nextOffset });
  }

  /**
   * The snapshot for a new replica that copied this log up to `end`; undefined until `end` is
   * applied here.
   */
  snapshotAt(end: SnapshotEnd): Uint8Array | undefined {
    return end.index > this.#state.appliedIndex ? undefined : this.#parts.handOver(end);
  }

  /** Resolves once the parts of the leader's snapshot are durable. */
  onSnapshot(snapshot: Omit<InstalledSnapshot, "term">): Promise<void> {
    this.#lease.onSnapshot(snapshot.index);
    const { highWatermark } = this;
    const stored = this.#parts.install(snapshot);
    if (this.highWatermark > highWatermark) this.#notifyAvailable();
    return stored;
  }

  /**
   * Closes the replica, which rejects every later call. "stop" saves a snapshot for the next start;
   * "deleted" removes it.
   */
  async close(reason: CloseReason = "stop"): Promise<void> {
    if (this.#state.isClosed) return;
    // The replica does not wait for its parts before it refuses calls.
    const partsClosed = this.#parts.close(reason);
    this.#state.isClosed = true;
    this.#lease.end();
    this.#leadingTerm = 0;
    this.#loseLeadership();
    this.#availableCallbacks.clear();
    await Promise.all([
      partsClosed,
      reason === "deleted" ? this.#parts.remove() : this.#parts.save(),
    ]);
  }

  #append(request: ProduceRequest, refusal?: CodedError): Promise<ProduceResult> {
    return this.#appender.produce(refusal === undefined ? request : { ...request, refusal });
  }

  #loseLeadership(): void {
    this.#parts.dropProposed();
    this.#appender.loseLeadership();
    this.#reader.wakeAll();
    this.#notifyAvailable();
  }

  #notifyAvailable(): void {
    for (const callback of this.#availableCallbacks) callback();
  }
}

/** The stored snapshot, unless the log was replaced after it was written. */
function usableSnapshot(
  snapshot: PartitionSnapshot | undefined,
  { topic, partition, log }: PartitionReplicaOptions,
): PartitionSnapshot | undefined {
  if (snapshot === undefined || reachesLog(snapshot, log)) return snapshot;
  // Only producers may be forgotten.
  if (snapshot.parts === undefined) return undefined;
  throw new CodedError(
    "STORAGE_DAMAGED",
    `the snapshot of ${topic}/${partition} ends at index ${snapshot.index}, ` +
      `and its log begins at ${log.firstIndex}`,
  );
}
