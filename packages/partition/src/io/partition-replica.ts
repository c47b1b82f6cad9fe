import { assert, type Clock, laterRelease, unreadable } from "@stratalog/base";
import type {
  Frame,
  GroupListener,
  GroupRole,
  InstalledSnapshot,
  Replication,
} from "@stratalog/raft-host";
import { storedIdentity } from "../core/batch-identity.ts";
import { decodePartitionCommand } from "../core/partition-command.ts";
import {
  decodePartitionSnapshot,
  encodePartitionSnapshot,
  type PartitionSnapshot,
  reachesLog,
  type SnapshotEnd,
} from "../core/partition-snapshot.ts";
import { ProducerTable } from "../core/producer-table.ts";
import {
  PARTITION_LIMITS,
  type PartitionConfig,
  type PartitionLimits,
} from "../partition-config.ts";
import type {
  EpochEnd,
  EpochQuery,
  FetchRequest,
  FetchResult,
  ListedOffset,
  OffsetTarget,
  PartitionBounds,
  PartitionStatus,
  PartitionService,
  ProduceRequest,
  ProduceResult,
  PartitionReadRequest,
  RecordDeletion,
} from "../ports/partition-service.ts";
import { Appender } from "./appender.ts";
import { LogStart } from "./log-start.ts";
import { Reader } from "./reader.ts";
import type { PartitionReplicaOptions } from "./replica-options.ts";
import { ReplicaProgress } from "./replica-progress.ts";
import { SnapshotKeeper } from "./snapshot-keeper.ts";

/**
 * One replica of one partition. It turns the committed entries of its Raft group into offsets,
 * producer state and a high watermark. The leader serves producers and consumers.
 *
 * Order of calls: `open`, pass it to the Raft group as listener with `appliedIndex`, `attach` the
 * group, `close`. Created by `partitionOpener` (broker).
 */
export class PartitionReplica implements PartitionService, GroupListener {
  readonly #state: ReplicaProgress;
  readonly #producers: ProducerTable;
  readonly #appender: Appender;
  readonly #reader: Reader;
  readonly #logStart: LogStart;
  readonly #snapshots: SnapshotKeeper;
  readonly #clock: Clock;
  readonly #compaction: PartitionReplicaOptions["compaction"];
  readonly #limits: PartitionLimits;
  /** Wall clock minus monotonic clock when this replica was opened. */
  readonly #steadyStartMs: number;
  readonly #availableCallbacks = new Set<() => void>();
  /** Term in which this replica leads, according to the last `onRole`; 0 when it does not. */
  #leadingTerm = 0;

  private constructor(options: PartitionReplicaOptions, snapshot: PartitionSnapshot | undefined) {
    const { log, clock, deadlines } = options;
    this.#limits = { ...PARTITION_LIMITS, ...options.limits };
    this.#clock = clock;
    this.#compaction = options.compaction;
    this.#producers = new ProducerTable(this.#limits.producersMax);
    this.#steadyStartMs = clock.wallMs() - clock.monotonicMs();
    if (snapshot !== undefined) {
      // Producers count as just seen: the clock may have jumped while the process was down.
      this.#producers.restore(snapshot.producers, this.#steadyWallMs());
    }
    this.#state = new ReplicaProgress({
      topic: options.topic,
      partition: options.partition,
      log,
      appliedIndex: Math.max(snapshot?.index ?? 0, log.firstIndex - 1),
      appliedEndOffset: snapshot?.nextOffset ?? log.logStartOffset,
    });
    const shared = { clock, deadlines, limits: this.#limits, state: this.#state };
    const { config, pressure, compressions, recordsMax } = options;
    const producers = this.#producers;
    this.#appender = new Appender({
      config,
      pressure,
      compressions,
      recordsMax,
      producers,
      ...shared,
    });
    this.#reader = new Reader(shared);
    this.#logStart = new LogStart({ logger: options.logger, ...shared });
    this.#snapshots = new SnapshotKeeper({
      place: options.snapshots,
      last: snapshot,
      everyBytes: this.#limits.snapshotBytes,
      everyFrames: this.#limits.snapshotFrames,
      logger: options.logger,
    });
  }

  /** Loads the newest snapshot. The Raft group then replays the entries after it. */
  static async open(options: PartitionReplicaOptions): Promise<PartitionReplica> {
    const { log } = options;
    const snapshot = await SnapshotKeeper.load(options.snapshots);
    // A snapshot is useless if the log was replaced after it was written.
    const isUsable = snapshot !== undefined && reachesLog(snapshot, log);
    if (isUsable) log.setLogStart(Math.min(snapshot.logStartOffset, log.nextOffset));
    return new PartitionReplica(options, isUsable ? snapshot : undefined);
  }

  /**
   * The Raft group delivers committed frames after this index. It is never above what the local log
   * knows to be committed, which after a crash may be less than the snapshot covers. Applying a
   * frame again is harmless.
   */
  get appliedIndex(): number {
    return this.#state.log.appliedIndex;
  }

  attach(replication: Replication): void {
    this.#state.attach(replication);
  }

  get isLeader(): boolean {
    return this.#state.isLeader;
  }

  get leaderEpoch(): number {
    return this.#state.replication.term;
  }

  get highWatermark(): number {
    return this.#state.highWatermark;
  }

  get logStartOffset(): number {
    return this.#state.log.logStartOffset;
  }

  get logEndOffset(): number {
    return this.#state.log.nextOffset;
  }

  get bounds(): PartitionBounds {
    return this.#reader.bounds;
  }

  produce(request: ProduceRequest): Promise<ProduceResult> {
    return this.#appender.produce(request);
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
    return this.#logStart.delete(deletion);
  }

  endOfEpoch(query: EpochQuery): EpochEnd | undefined {
    return this.#reader.endOfEpoch(query);
  }

  onAvailable(callback: () => void): () => void {
    this.#availableCallbacks.add(callback);
    return () => {
      this.#availableCallbacks.delete(callback);
    };
  }

  /** Applies changed topic settings. */
  updateConfig(config: PartitionConfig): void {
    this.#appender.config = config;
  }

  /**
   * Proposes to delete the records below an offset on all replicas. Returns whether it was
   * proposed; only a leader can do so.
   */
  proposeLogStart(offset: number): boolean {
    const { log, highWatermark } = this.#state;
    assert(offset <= highWatermark, () => `log start ${offset} above the high watermark`);
    if (!this.isLeader || offset <= log.logStartOffset) return false;
    return this.#logStart.propose(offset);
  }

  /**
   * A leader has deleted the records below an offset. The command for it may be far ahead in the
   * log, after records that this replica has no space for, so it deletes its own copies now. It
   * deletes nothing above its own high watermark, and the log start never decreases.
   */
  forgetBelow(offset: number): void {
    if (this.#state.isClosed) return;
    // While a leader's snapshot is being stored, the log still ends below the high watermark.
    const { highWatermark, log } = this.#state;
    this.#moveLogStart(Math.min(offset, highWatermark, log.nextOffset));
  }

  /** On the leader, proposes to delete expired records. Call it every second. */
  maintain(): void {
    const { config } = this.#appender;
    if (!this.isLeader || (config.retentionMs < 0 && config.retentionBytes < 0)) return;
    this.#logStart.expire(config);
  }

  describe(): PartitionStatus {
    return {
      isLeader: this.isLeader,
      leaderEpoch: this.leaderEpoch,
      logStartOffset: this.logStartOffset,
      highWatermark: this.highWatermark,
      logEndOffset: this.logEndOffset,
      sizeBytes: this.#state.log.sizeBytes,
      producerCount: this.#producers.size,
      pendingAppendCount: this.#appender.pendingCount,
      pendingAppendBytes: this.#appender.pendingBytes,
      fetchWaiterCount: this.#reader.waiterCount,
      compaction: this.#compaction?.(),
    };
  }

  /** The batches from which another replica must be able to rebuild the producers' sequences. */
  producerOffsets(): readonly number[] {
    return this.#producers.offsets();
  }

  onCommitted(frames: readonly Frame[]): void {
    let isMoreVisible = false;
    for (const frame of frames) {
      // Frames that a snapshot covers are skipped, except commands: they move the log start, which
      // a leader's snapshot does not restore.
      if (frame.index > this.#state.appliedIndex || frame.kind === "command") this.#apply(frame);
      const isVisible = this.#state.advance(frame.index, frame.baseOffset + frame.span);
      isMoreVisible ||= isVisible;
      if (frame.kind === "data") this.#appender.onCommitted(frame.index, frame.term);
    }
    this.#reader.onApplied();
    if (isMoreVisible) this.#notifyAvailable();
    if (this.#snapshots.isDue) void this.#saveSnapshot();
  }

  onRole(change: GroupRole): void {
    const leadingTerm = change.role === "leader" ? change.term : 0;
    const wasLeading = this.#leadingTerm !== 0;
    if (leadingTerm === this.#leadingTerm) return;
    this.#leadingTerm = leadingTerm;
    this.#logStart.onRole();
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
    return this.#encodeSnapshotAt({ index: this.#state.appliedIndex, nextOffset });
  }

  /**
   * The snapshot for a new replica that copied this log up to `end`; undefined until `end` is
   * applied here.
   */
  snapshotAt(end: SnapshotEnd): Uint8Array | undefined {
    return end.index > this.#state.appliedIndex ? undefined : this.#encodeSnapshotAt(end);
  }

  /**
   * The producer state as of an earlier point of the log. It lacks batches that have since left a
   * producer's deduplication window; the receiver would evict those too as it catches up.
   */
  #encodeSnapshotAt({ index, nextOffset }: SnapshotEnd): Uint8Array {
    const { logStartOffset } = this;
    const producers = this.#producers.entriesBelow(nextOffset);
    return encodePartitionSnapshot({ index, nextOffset, logStartOffset, producers });
  }

  /**
   * Resolves once the producer state of the leader's snapshot is durable, because the log does not
   * contain it.
   */
  onSnapshot(snapshot: Omit<InstalledSnapshot, "term">): Promise<void> {
    const decoded = decodePartitionSnapshot(snapshot.data);
    if (decoded === "later") return Promise.reject(laterRelease("the leader's snapshot"));
    this.#producers.restore(decoded?.producers ?? [], this.#steadyWallMs());
    if (this.#state.advance(snapshot.index, snapshot.nextOffset)) this.#notifyAvailable();
    return this.#snapshots.save(this.#snapshot(), { isSynced: true });
  }

  /**
   * Closes the replica, which rejects every later call. "stop" saves a snapshot for the next start;
   * "deleted" removes it.
   */
  async close(reason: "stop" | "deleted" = "stop"): Promise<void> {
    if (this.#state.isClosed) return;
    this.#state.isClosed = true;
    this.#leadingTerm = 0;
    this.#logStart.onRole();
    this.#loseLeadership();
    this.#availableCallbacks.clear();
    if (reason === "deleted") await this.#snapshots.remove();
    else await this.#saveSnapshot();
  }

  /** Updates the producers or the log start from a committed frame. */
  #apply(frame: Frame): void {
    this.#snapshots.count(frame);
    switch (frame.kind) {
      case "data":
        this.#applyBatch(frame);
        return;
      case "command":
        this.#applyCommand(frame);
        return;
      case "gap":
      case "noop":
      case "config":
        return;
    }
  }

  #applyBatch(frame: Frame): void {
    this.#state.committedBytes += frame.payload.byteLength;
    const identity = storedIdentity(frame);
    if (identity === undefined) return;
    this.#producers.commit(identity, frame.baseOffset, this.#steadyWallMs());
  }

  #applyCommand(frame: Frame): void {
    const command = decodePartitionCommand(frame.payload);
    // A replica that skipped a command would differ from the others.
    if (!command.ok) throw unreadable(`the command at index ${frame.index}`, command);
    this.#moveLogStart(command.value.offset);
  }

  /**
   * Deletes the records below an offset. A snapshot preserves their producers' sequences, so that a
   * retry is recognised even after a restart. The snapshot is durable before the files go: their
   * removal waits for a synced checkpoint, which is written after the snapshot, also on a full
   * disk.
   */
  #moveLogStart(offset: number): void {
    const { log } = this.#state;
    if (offset <= log.logStartOffset) return;
    log.setLogStart(offset);
    this.#logStart.onMoved();
    // When the command is replayed, the stored snapshot may have an older log start.
    const isReplayed = log.appliedIndex < this.#state.appliedIndex;
    if (isReplayed || this.#snapshots.nextOffset < offset) void this.#saveSnapshot();
  }

  /**
   * A wall clock that never jumps while this replica is open. If it jumped, all producers would
   * expire at once, and their retries would be stored twice.
   */
  #steadyWallMs(): number {
    // Snapshots accept whole numbers only.
    return Math.floor(this.#steadyStartMs + this.#clock.monotonicMs());
  }

  #loseLeadership(): void {
    this.#appender.loseLeadership();
    this.#reader.wakeAll();
    this.#notifyAvailable();
  }

  #notifyAvailable(): void {
    for (const callback of this.#availableCallbacks) callback();
  }

  #saveSnapshot(): Promise<void> {
    this.#producers.expire(this.#steadyWallMs() - this.#limits.producerExpiryMs);
    return this.#snapshots.save(this.#snapshot());
  }

  #snapshot(): PartitionSnapshot {
    return {
      index: this.#state.appliedIndex,
      nextOffset: this.#state.appliedEndOffset,
      logStartOffset: this.#state.log.logStartOffset,
      producers: [...this.#producers.entries()],
    };
  }
}
