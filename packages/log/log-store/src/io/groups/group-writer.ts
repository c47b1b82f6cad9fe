import { assert, CodedError, type KeyValueChange, Semaphore } from "@stratalog/base";
import {
  encodeCheckpoint,
  type GroupCheckpoint,
  groupKey,
  type SegmentInfo,
  segmentKey,
} from "../../core/checkpoint-format.ts";
import { NEVER_CLEANED } from "../../core/compaction/cleaning-state.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import type { GroupState } from "../../core/group-state.ts";
import type { StoredHardState } from "../../core/hard-state.ts";
import { LogShape } from "../../core/log-shape.ts";
import { netChange, type NetChange } from "../../core/pending-changes.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import type { Caching, Segment } from "../segments/segment.ts";
import { infoWith } from "../segments/segment-scan.ts";
import type { SegmentSet } from "../segments/segment-set.ts";

/** The durable end of the WAL and the hard states at that point. */
export interface DurablePoint {
  readonly batch: number;
  hardStateOf(group: number): StoredHardState;
}

/**
 * taken: all durable changes are in segments; full: the disk is full, and the flush has to be
 * repeated.
 */
export type FlushOutcome = "taken" | "full";

/**
 * Writes the durable changes of one group to segments and prepares its checkpoints, one operation
 * at a time.
 *
 * Invariant: `#flushedShape` (bounds and terms) describes exactly the frames in the segments: the
 * log up to the WAL batch of the last flush. After a flush that failed on a full disk the segments
 * may hold more, until the next flush.
 */
export class GroupWriter {
  readonly #descriptor: GroupDescriptor;
  readonly #state: GroupState;
  readonly #segments: SegmentSet;
  readonly #durable: DurablePoint;
  readonly #onDamage: (reason: string) => void;
  readonly #flushedShape: LogShape;
  readonly #serial = new Semaphore(1);
  /**
   * Segments that are no longer part of the log. They are removed once a checkpoint without them is
   * durable.
   */
  #detached: Segment[] = [];
  /** The detached segments that the checkpoint in progress leaves out. */
  #awaitingRemoval: Segment[] = [];
  /** Oldest WAL batch with a change that no durable checkpoint covers. */
  #dirtyFrom: number | undefined;
  /** Replaces `#dirtyFrom` once the checkpoint in progress is durable. */
  #dirtyAfter: number | undefined;
  /** State that only checkpoints store, such as the log start, changed since the last one. */
  #isMarkedForCheckpoint = false;
  #unsyncedBytes = 0;
  /** A flush failed on a full disk: the segments may hold frames above `#flushedShape`. */
  #hasLeftovers = false;
  #isCutting = false;
  #failure: unknown;
  /** The next flush seals the newest segment, once it has taken the staged frames. */
  #isSealDue = false;
  /** The frames of this WAL batch are synced behind the end of this segment. */
  #staged: { readonly batch: number; readonly segment: Segment } | undefined;
  /** Recovery knows the segments up to this index, from a checkpoint or from the WAL. */
  #recordedIndex: number;
  /** How frames that bypass the WAL are written. */
  caching: Caching = "cached";
  #preparedCheckpoint: GroupCheckpoint | undefined;
  /** The last checkpoint that recovery kept, or that this writer made durable. */
  durableCheckpoint: GroupCheckpoint | undefined;

  constructor(deps: {
    readonly descriptor: GroupDescriptor;
    readonly state: GroupState;
    readonly segments: SegmentSet;
    readonly durable: DurablePoint;
    /** Called when a segment is damaged. */
    readonly onDamage: (reason: string) => void;
  }) {
    this.#descriptor = deps.descriptor;
    this.#state = deps.state;
    this.#segments = deps.segments;
    this.#durable = deps.durable;
    this.#onDamage = deps.onDamage;
    this.#flushedShape = new LogShape(deps.state.group, deps.state.shape.bounds());
    this.#recordedIndex = this.#flushedShape.lastIndex;
  }

  /** Oldest WAL batch that recovery would need for this group; undefined for none. */
  get dirtyFrom(): number | undefined {
    return this.#dirtyFrom;
  }

  /** The value of `dirtyFrom` once the prepared checkpoint is durable. */
  get dirtyAfterCheckpoint(): number | undefined {
    return this.#dirtyAfter;
  }

  get needsCheckpoint(): boolean {
    return this.#dirtyFrom !== undefined || this.#isMarkedForCheckpoint;
  }

  /** Whether the next checkpoint removes files, or seals one so that it can be removed. */
  get canFreeSpace(): boolean {
    return this.#detached.length > 0 || this.#isSealDue;
  }

  /** A change of the group was added to a WAL batch. */
  changed(batch: number): void {
    this.#dirtyFrom ??= batch;
    this.#dirtyAfter ??= batch;
  }

  /** Call it when state that only a checkpoint stores has changed, such as log start or damage. */
  markForCheckpoint(): void {
    this.#isMarkedForCheckpoint = true;
  }

  /** Writes all changes that are durable in the WAL to the segments, without a sync. */
  flush(): Promise<FlushOutcome> {
    return this.#run(() => this.#flush(this.#durable.batch));
  }

  /**
   * Writes the frames of the next WAL batch behind the newest segment's end, and syncs the log.
   * They join the segment at the first flush after that batch is durable. Returns the segments that
   * the batch has to record; undefined when it has to carry the frames itself.
   */
  async stage(batch: number): Promise<readonly SegmentInfo[] | undefined> {
    const frames = this.#state.appendedIn(batch);
    if (frames === undefined || this.#state.damage !== undefined) return undefined;
    // Cutting files or loading an index can take long, and other groups must not wait for that.
    if (this.#isCutting || this.#segments.list.at(-1)?.isIndexLoaded === false) return undefined;
    return this.#run(async () => {
      if ((await this.#flush(batch - 1)) === "full") return undefined;
      assert(this.#staged === undefined, "staged frames would be overwritten");
      const segment = this.#segments.segmentWithRoom(frames);
      const unrecorded = this.#unrecordedSegments();
      if (segment === undefined || unrecorded === undefined) return undefined;
      try {
        await segment.stage(frames, this.caching);
      } catch (error) {
        if (isDiskFull(error)) return undefined;
        throw error;
      }
      for (const each of unrecorded) await each.sync();
      await this.#segments.syncDirectory();
      const extended = infoWith(segment.info, frames);
      this.#staged = { batch, segment };
      this.#unsyncedBytes = 0;
      return unrecorded.map((each) => (each === segment ? extended : each.info));
    });
  }

  /**
   * The segments whose bounds recovery may not know. Undefined when retention has taken one of them
   * from the log: recovery would find a gap until the next checkpoint.
   */
  #unrecordedSegments(): readonly Segment[] | undefined {
    const isRecorded = ({ info }: Segment): boolean => info.lastIndex < this.#recordedIndex;
    if (![...this.#detached, ...this.#awaitingRemoval].every(isRecorded)) return undefined;
    const { list } = this.#segments;
    return list.slice(list.findLastIndex(isRecorded) + 1);
  }

  /** Adds the staged frames to their segment, if their WAL batch is durable. */
  #takeStaged(throughBatch: number): void {
    if (this.#staged === undefined || this.#staged.batch > throughBatch) return;
    const net = netChange(this.#state.takePending(this.#staged.batch));
    assert(
      net.reset === undefined && net.truncate === undefined,
      "staged frames overtook a truncation or a reset",
    );
    this.#segments.extend(this.#staged.segment, net.frames);
    this.#staged = undefined;
    this.#noteFlushed(net);
    this.#recordedIndex = this.#flushedShape.lastIndex;
  }

  async #flush(throughBatch: number): Promise<FlushOutcome> {
    assert(throughBatch <= this.#durable.batch, "a flush would overtake the WAL");
    this.#takeStaged(throughBatch);
    if (this.#isSealDue) await this.#seal();
    const changes = this.#state.takePending(throughBatch);
    if (changes.length === 0) return "taken";
    const net = netChange(changes);
    const cutsFiles = this.#hasLeftovers || net.reset !== undefined || net.truncate !== undefined;
    this.#isCutting = cutsFiles;
    try {
      if (this.#hasLeftovers) {
        const { lastIndex, nextOffset } = this.#flushedShape;
        const cut = { from: lastIndex + 1, nextOffset };
        await this.#cutting(cut, () => this.#segments.truncateSuffix(cut.from));
      }
      this.#hasLeftovers = false;
      await this.#cutting(net.truncate, () => this.#segments.take(net));
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      // The next flush must first cut the partly written frames. Its net change may not do so: if
      // they are truncated meanwhile, their append and their truncation cancel out.
      this.#hasLeftovers = true;
      this.#state.giveBack(changes);
      return "full";
    } finally {
      this.#isCutting = false;
      if (cutsFiles) this.#state.filesChanged();
    }
    this.#unsyncedBytes += net.frameBytes;
    this.#noteFlushed(net);
    return "taken";
  }

  /**
   * Runs `work`, which truncates the segments at `cut`, if any. When damage prevents that, the
   * group is marked as damaged, the segment is declared to end at `cut`, and `work` runs again.
   */
  async #cutting(cut: NetChange["truncate"], work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const isDamage = CodedError.is(error) && error.code === "STORAGE_DAMAGED";
      if (cut === undefined || !isDamage) throw error;
      this.#onDamage(error.message);
      this.#segments.endBefore(cut);
      await work();
    }
  }

  #noteFlushed(net: NetChange): void {
    const shape = this.#flushedShape;
    if (net.reset !== undefined) shape.reset(net.reset);
    if (net.truncate !== undefined && net.truncate.from <= shape.lastIndex) {
      shape.truncateSuffix(net.truncate.from, net.truncate.nextOffset);
    }
    this.#recordedIndex = Math.min(this.#recordedIndex, shape.lastIndex);
    for (const frame of net.frames) shape.append(frame);
    if (net.membership !== undefined) shape.membership = net.membership;
    const { lastIndex = shape.lastIndex } = this.#segments;
    assert(lastIndex === shape.lastIndex, "the segments do not end at the last flushed frame");
    this.#state.flushed(shape.lastIndex, net);
  }

  /** Index of the first flushed configuration frame that is newer than the flushed membership. */
  get unappliedConfigIndex(): number {
    return this.#flushedShape.unappliedConfigIndex;
  }

  /** Bytes in segments that are not synced. */
  get unsyncedBytes(): number {
    return this.#unsyncedBytes;
  }

  /**
   * Syncs the newest segment, so that a checkpoint has little to sync and does not delay the WAL.
   */
  async syncEarly(): Promise<void> {
    this.#unsyncedBytes = 0;
    await this.#segments.list.at(-1)?.sync();
  }

  /**
   * Flushes, syncs files and directory, and returns the changes for the key-value store. Call
   * `completeCheckpoint` once those are synced.
   */
  prepareCheckpoint(): Promise<readonly KeyValueChange[] | "full"> {
    return this.#run(async () => {
      // Read together, before the first await, so that they describe the log at the same batch.
      const { batch } = this.#durable;
      const hardState = this.#durable.hardStateOf(this.#state.group);
      this.#dirtyAfter = undefined;
      const outcome = await this.#flush(batch);
      if (outcome === "full") return "full";
      const { oldestPendingBatch = Infinity } = this.#state;
      assert(oldestPendingBatch > batch, "a checkpoint would cover changes that no segment has");
      this.#dirtyAfter = this.#state.oldestPendingBatch ?? this.#dirtyAfter;
      this.#isMarkedForCheckpoint = false;
      this.#awaitingRemoval = this.#detached;
      this.#detached = [];
      const checkpoint = this.#checkpoint(batch, hardState);
      this.#preparedCheckpoint = checkpoint;
      const { put, removed } = this.#segments.takeChanges();
      this.#unsyncedBytes = 0;
      await this.#segments.sync();
      const { group } = this.#state;
      const changes: KeyValueChange[] = [];
      for (const base of removed) changes.push({ type: "delete", key: segmentKey(group, base) });
      for (const info of put) {
        const key = segmentKey(group, info.baseIndex);
        changes.push({ type: "put", key, value: encodeCheckpoint(info) });
      }
      changes.push({ type: "put", key: groupKey(group), value: encodeCheckpoint(checkpoint) });
      return changes;
    });
  }

  #checkpoint(batch: number, hardState: StoredHardState): GroupCheckpoint {
    const bounds = this.#flushedShape.bounds();
    const damagedSegments = [...this.#state.damagedSegments];
    return {
      descriptor: this.#descriptor,
      batch,
      ...bounds,
      logStartOffset: Math.min(this.#state.logStartOffset, bounds.nextOffset),
      droppableIndex: this.#state.droppableIndex,
      hardState: { ...hardState, commit: Math.min(hardState.commit, bounds.lastIndex) },
      ...(this.#state.damage === undefined ? {} : { damage: this.#state.damage }),
      ...(damagedSegments.length > 0 && { damagedSegments }),
      ...(this.#state.cleaning !== NEVER_CLEANED && { cleaning: this.#state.cleaning }),
    };
  }

  /** The prepared checkpoint is durable: removes the files that only the previous one needed. */
  async completeCheckpoint(): Promise<void> {
    this.#dirtyFrom = this.#dirtyAfter;
    this.durableCheckpoint = this.#preparedCheckpoint;
    // Uncommitted frames of the checkpoint may have been truncated since.
    const commit = this.durableCheckpoint?.hardState.commit ?? 0;
    this.#recordedIndex = Math.max(this.#recordedIndex, commit);
    const removable = this.#awaitingRemoval;
    this.#awaitingRemoval = [];
    for (const segment of removable) await segment.remove();
  }

  /** Removes the segments below `first` from the log. */
  detachPrefix(first: number, firstOffset: number): void {
    const { flushedIndex, hardState, appliedIndex } = this.#state;
    assert(first - 1 <= flushedIndex, "removal of frames that are not flushed");
    assert(first - 1 <= hardState.commit, "removal of frames that are not committed");
    assert(first - 1 <= appliedIndex, "removal of frames that are not applied");
    this.#detached.push(...this.#segments.detachPrefix(first));
    this.#flushedShape.truncatePrefix(first, firstOffset);
    this.#state.truncatePrefix(first, firstOffset);
    this.#isMarkedForCheckpoint = true;
  }

  /** Ends the newest file at its last frame, so that the next start goes on writing to it. */
  trim(): Promise<void> {
    return this.#run(async () => {
      if (this.#staged === undefined) await this.#segments.list.at(-1)?.trim();
    });
  }

  /** Seals the newest segment, so that it can be compacted. */
  sealNewest(): Promise<void> {
    return this.#run(() => this.#seal());
  }

  /** Seals the newest segment with the next flush or checkpoint, before it takes more frames. */
  sealSoon(): void {
    this.#isSealDue = this.#isMarkedForCheckpoint = true;
  }

  async #seal(): Promise<void> {
    this.#isSealDue = this.#staged !== undefined;
    if (this.#isSealDue) return;
    if (this.#hasLeftovers || this.#segments.list.at(-1)?.isEmpty !== false) return;
    this.#isMarkedForCheckpoint = true;
    await this.#segments.sealNewest();
  }

  /**
   * Runs `replace` between two operations. It returns the segments that it took out of the log,
   * whose files stay until a checkpoint without them is durable. Resolves with false for none.
   */
  rewrite(replace: () => readonly Segment[]): Promise<boolean> {
    return this.#run(() => {
      const replaced = replace();
      this.#detached.push(...replaced);
      this.#isMarkedForCheckpoint = true;
      return Promise.resolve(replaced.length > 0);
    });
  }

  /**
   * Runs one operation at a time. After a failure bytes or names may be lost, and a second sync
   * would not report that. So all later operations fail too, and no checkpoint trusts the files.
   */
  #run<T>(operation: () => Promise<T>): Promise<T> {
    return this.#serial.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        return await operation();
      } catch (error) {
        if (!isDiskFull(error)) this.#failure = error;
        throw error;
      }
    });
  }

  /** Waits for the operation in progress. */
  async drained(): Promise<void> {
    await this.#serial.run(() => Promise.resolve());
  }
}
