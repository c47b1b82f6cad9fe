import { assert } from "@stratalog/base";
import { type SegmentInfo, storedBytesOf } from "../../core/checkpoint-format.ts";
import type { CompressionPause } from "../../core/compression/compression-room.ts";
import { awaitsCompression } from "../../core/compression/compression-rule.ts";
import type { Frame } from "../../core/frame.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import type { GroupState } from "../../core/group-state.ts";
import type { StoredHardState } from "../../core/hard-state.ts";
import type { StoredMembership } from "../../core/membership.ts";
import { isDueToClose, isMostlyDeleted, keepsDeleted } from "../../core/roll-policy.ts";
import type { BatchRange, BatchRead } from "./batch-collector.ts";
import { CopySource } from "../copies/copy-source.ts";
import { GroupReader, type Patience } from "./group-reader.ts";
import type { GroupWriter } from "./group-writer.ts";
import type { DamageWatch, SegmentVerdict } from "../range-repair/damage-watch.ts";
import type { Admit } from "../range-repair/salvage-reader.ts";
import { type RecordRead, RecordReader, type RecordRequest } from "./record-reader.ts";
import type { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import type { SegmentSet } from "../segments/segment-set.ts";
import { TimeFinder } from "./time-finder.ts";

/**
 * One group's log for raft-host (`LogView`), partitions and state machines. Everything except the
 * reads is synchronous. Changes go through `LogStore.write`.
 */
export class GroupLog {
  readonly descriptor: GroupDescriptor;
  /** Reads this log for a copy on another broker. */
  readonly copySource: CopySource;
  readonly #state: GroupState;
  readonly #segments: SegmentSet;
  readonly #writer: GroupWriter;
  readonly #reader: GroupReader;
  readonly #times: TimeFinder;
  readonly #records: RecordReader;
  readonly #context: SegmentContext;
  readonly #damage: DamageWatch;
  readonly #onDamage: (reason: string) => void;
  readonly #flushSoon: () => void;
  /**
   * Frames from this index on stay even below the log start, because no snapshot covers them yet.
   * It is not stored. So a log that was just opened removes nothing below its start until its owner
   * has set `appliedIndex` or the log start.
   */
  keptFromIndex = Number.POSITIVE_INFINITY;
  /** The last index of a segment whose records are deleted. It goes once a snapshot covers this. */
  deletedThroughIndex = 0;
  /** How long a closed segment stays plain; undefined for ever. The topic's configuration sets it. */
  compressionDelayMs: number | undefined;
  /** Why the compressor's last sweep could begin none of the due segments, if there were any. */
  compressionPause: CompressionPause | undefined;
  #isStartSet = false;

  constructor(deps: {
    readonly descriptor: GroupDescriptor;
    readonly state: GroupState;
    readonly segments: SegmentSet;
    readonly writer: GroupWriter;
    readonly context: SegmentContext;
    readonly damage: DamageWatch;
    readonly onDamage: (reason: string) => void;
    readonly flushSoon: () => void;
  }) {
    this.descriptor = deps.descriptor;
    this.#state = deps.state;
    this.#segments = deps.segments;
    this.#writer = deps.writer;
    this.#context = deps.context;
    this.#damage = deps.damage;
    this.#onDamage = deps.onDamage;
    this.#flushSoon = deps.flushSoon;
    this.#reader = new GroupReader({ flushed: () => deps.writer.drained(), ...deps });
    this.#times = new TimeFinder(deps, this.#reader);
    this.#records = new RecordReader(deps, this.#reader);
    this.copySource = new CopySource({ reader: this.#reader, ...deps });
  }

  /** Marks this replica as damaged, also after a restart. */
  markDamaged(reason: string): void {
    this.#onDamage(reason);
  }

  /**
   * Reads the segment that begins at an index past the page cache, at the pace of `admit`, and acts
   * on damage as a read does. A missing or damaged index file is written again.
   */
  verifySegment(baseIndex: number, { admit }: { readonly admit: Admit }): Promise<SegmentVerdict> {
    return this.#damage.verify(baseIndex, admit);
  }

  /**
   * Lets the log of a state machine survive damage to applied entries. `save` stores a snapshot, and
   * resolves with the last index that it covers.
   */
  attachState(save: () => Promise<number>): void {
    this.#damage.saveState = save;
  }

  /** Stores a snapshot of the attached state machine, if there is one. */
  async saveState(): Promise<void> {
    await this.#damage.saveState?.();
  }

  get hardState(): StoredHardState {
    return this.#state.hardState;
  }

  /** Index of the first frame in the log; lastIndex + 1 for an empty log. */
  get firstIndex(): number {
    return this.#state.shape.firstIndex;
  }

  get lastIndex(): number {
    return this.#state.shape.lastIndex;
  }

  /** Offset of the next record. */
  get nextOffset(): number {
    return this.#state.shape.nextOffset;
  }

  /** Rises when compaction or a repair changes committed frames. */
  get rewriteCount(): number {
    return this.#state.rewriteCount;
  }

  /** A reader that continues below this offset may miss deletions; 0 while no tombstone expired. */
  get tombstonesRemovedBelow(): number {
    return this.#state.cleaning.tombstonesRemovedBelow;
  }

  /** Below this offset no replica has a superseded record. At least `tombstonesRemovedBelow`. */
  get agreedCleanOffset(): number {
    const { agreements, tombstonesRemovedBelow } = this.#state.cleaning;
    return Math.max(agreements.at(-1)?.offset ?? 0, tombstonesRemovedBelow);
  }

  /**
   * Below this offset the ends of transactions have expired: for `delete.retention.ms` no replica
   * has had a batch there that depends on one.
   */
  get endsRemovedBelow(): number {
    return this.#state.cleaning.endsRemovedBelow ?? 0;
  }

  /** No file of this replica has a record that an erasure mark below this offset removes. */
  get erasedOffset(): number {
    return this.#state.cleaning.erasedOffset ?? 0;
  }

  /** Grows whenever a repair lowers `erasedOffset`, which may be back up when a reader looks again. */
  get erasureSetbacks(): number {
    return this.#state.erasureSetbacks;
  }

  /** The membership that was written last; undefined when the group's members never changed. */
  get membership(): StoredMembership | undefined {
    return this.#state.shape.membership;
  }

  /** Indexes of the membership changes in the log, ascending. */
  get configIndexes(): readonly number[] {
    return this.#state.shape.configIndexes;
  }

  /**
   * Term at an index in [firstIndex − 1, lastIndex], from the table of term runs. Never reads from
   * disk.
   */
  term(index: number): number | "compacted" | "unavailable" {
    return this.#state.shape.runs.term(index);
  }

  /**
   * Frames [from, to) that are in memory: at least one, then at most `maxBytes`. "pending" when
   * they must be fetched from disk. Empty for a `from` above the last index. The result may end
   * before `to`.
   */
  frames(from: number, to: number, maxBytes: number): readonly Frame[] | "compacted" | "pending" {
    return this.#reader.frames(from, to, maxBytes);
  }

  /**
   * Reads frames from disk. The result may end at the end of a segment. Rejects with
   * STORAGE_DAMAGED.
   */
  fetchFrames(
    from: number,
    to: number,
    maxBytes: number,
    patience?: Patience,
  ): Promise<readonly Frame[] | "compacted"> {
    return this.#reader.fetchFrames(from, to, maxBytes, patience);
  }

  /**
   * Whole record batches, beginning with the one that contains `fromOffset`. Synchronous when they
   * are in memory. Empty when there is no batch below `endOffset`.
   */
  readBatches(request: BatchRange): BatchRead | Promise<BatchRead> {
    return this.#reader.readBatches(request);
  }

  /** Copies of the records at the first of some offsets. Rejects with STORAGE_DAMAGED. */
  readRecords(request: RecordRequest): Promise<RecordRead> {
    return this.#records.read(request);
  }

  /**
   * Starts to write the missing piece tables in the background, with which `readRecords` reads only a
   * part of a large batch. An owner that reads single records calls it periodically.
   */
  buildPieces(): void {
    if (this.#segments.list.some(needsPieces)) this.#context.pieceBuilder.add(this.#buildStep);
  }

  /** Takes only checkpointed frames: after a power cut, others may be in the place of later ones. */
  readonly #buildStep = async (): Promise<boolean> => {
    await this.#damage.whileOpen(0);
    const lastIndex = this.#writer.durableCheckpoint?.lastIndex ?? 0;
    for (const segment of this.#segments.list.filter(needsPieces).toReversed()) {
      if (await segment.pieces.build(lastIndex)) return true;
    }
    return false;
  };

  /**
   * The first record whose timestamp is at or after `timestampMs` and whose offset is below
   * `endOffset`. A producer with a wrong clock may date a batch after `nowMs`. A search for a past
   * time skips such a batch if the next normally dated batch is still older than `timestampMs`.
   */
  findByTimestamp(
    timestampMs: number,
    endOffset: number,
    nowMs = Number.POSITIVE_INFINITY,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined> {
    return this.#times.find({ timestampMs, nowMs }, endOffset);
  }

  /** The record with the largest timestamp below `endOffset`; the lowest offset wins a tie. */
  findNewest(
    endOffset: number,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined> {
    return this.#times.findNewest(endOffset);
  }

  /** The leader epoch (Raft term) of the record at `offset`; at the end, the last frame's term. */
  epochOf(offset: number): number {
    return this.#state.shape.runs.termOfOffset(offset);
  }

  /**
   * The largest leader epoch in the log that is at most `epoch`, and the offset after its records.
   * Undefined when `epoch` is newer than the last frame's.
   */
  endOfEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined {
    const { runs, nextOffset } = this.#state.shape;
    return runs.endOfTerm(epoch, nextOffset);
  }

  /** First offset that readers may read; never decreases. */
  get logStartOffset(): number {
    return this.#state.logStartOffset;
  }

  /**
   * The last applied index. Frames above it are never removed, even below the log start. The log
   * start alone would not protect them: after a restart it may be ahead of the applied frames.
   */
  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }

  set appliedIndex(value: number) {
    this.#state.appliedIndex = value;
  }

  /**
   * Raises the log start, as a replicated command demands. Segments completely below it are removed
   * once a checkpoint without them is durable.
   */
  setLogStart(offset: number): void {
    const { nextOffset } = this.#state.shape;
    assert(offset <= nextOffset, () => `log start ${offset} above the end ${nextOffset}`);
    this.#isStartSet = true;
    if (offset <= this.#state.logStartOffset) return;
    this.#state.logStartOffset = offset;
    this.#writer.markForCheckpoint();
    this.removeDroppable();
  }

  /**
   * Allows the removal of frames at and below an index, because a snapshot covers them. Only whole
   * segments are removed.
   */
  dropPrefix(index: number): void {
    if (index <= this.#state.droppableIndex) return;
    this.#state.droppableIndex = Math.min(index, this.lastIndex);
    this.#writer.markForCheckpoint();
    this.removeDroppable();
  }

  /**
   * Removes segments that are no longer needed from the log. The newest one goes only if its
   * records are deleted, and is sealed first.
   */
  removeDroppable(): void {
    const { logStartOffset, droppableIndex, flushedIndex, hardState, appliedIndex } = this.#state;
    const hasOwner = this.#isStartSet || Number.isFinite(appliedIndex);
    const keptFromIndex = hasOwner ? this.keptFromIndex : 0;
    let last: SegmentInfo | undefined;
    const newest = this.#segments.list.at(-1)?.info;
    if (newest?.isSealed === false && this.#isDueToFree(newest)) this.#writer.sealSoon();
    for (const { info } of this.#segments.list) {
      const { lastIndex, baseOffset, nextOffset, isSealed } = info;
      // Only frames that are committed, applied and on disk may be removed, whatever the log start
      // is.
      const isSafe = lastIndex <= Math.min(flushedIndex, hardState.commit, appliedIndex);
      // A segment without records has no offset below the log start. Its commands are removed by
      // `dropPrefix` only.
      const isBelowStart = nextOffset <= logStartOffset && baseOffset < logStartOffset;
      const isUnwanted = (isBelowStart && lastIndex < keptFromIndex) || lastIndex <= droppableIndex;
      if (!isSafe || (info === newest && !(isSealed && isBelowStart))) break;
      if (isBelowStart) this.deletedThroughIndex = lastIndex;
      if (!isUnwanted) break;
      // A configuration frame is the only record of a change until its membership is stored.
      if (lastIndex >= this.#writer.unappliedConfigIndex) break;
      last = info;
    }
    // Segments from before a reset may still be in the list. They end below the log and are removed
    // with the reset.
    if (last === undefined || last.lastIndex < this.firstIndex) return;
    this.#writer.detachPrefix(last.lastIndex + 1, last.nextOffset);
  }

  /** A deletion seals at once: a record that still got into the file would keep it on the disk. */
  #isDueToFree(newest: SegmentInfo): boolean {
    const { logStartOffset } = this.#state;
    const { limits, clock } = this.#context;
    return (
      isMostlyDeleted(newest, logStartOffset, limits) ||
      keepsDeleted(newest, limits, { wallMs: clock.wallMs(), logStartOffset })
    );
  }

  /** Closes the newest segment in the background if it is large or old. Call it every second. */
  closeIfDue(): void {
    const newest = this.#segments.list.at(-1)?.info;
    if (newest === undefined || newest.isSealed) return;
    const { limits, clock } = this.#context;
    const { sizeBytes: logBytes, logStartOffset } = this;
    if (!isDueToClose(newest, limits, { wallMs: clock.wallMs(), logBytes, logStartOffset })) return;
    this.#writer.sealSoon();
    this.#flushSoon();
  }

  /** A summary of each segment, oldest first, for retention by time and size. */
  segments(): readonly SegmentInfo[] {
    return this.#segments.list.map((segment) => segment.info);
  }

  /** Plain bytes of all segments, and of the frames that are not yet in one. */
  get sizeBytes(): number {
    let bytes = this.#state.pendingBytes;
    for (const segment of this.#segments.list) bytes += segment.info.sizeBytes;
    return bytes;
  }

  /** As `sizeBytes`, but compressed segments count with the size of their files. */
  get storedBytes(): number {
    let bytes = this.#state.pendingBytes;
    for (const { info } of this.#segments.list) bytes += storedBytesOf(info);
    return bytes;
  }

  /** Plain bytes of the closed segments that wait for compression, whether or not they are due. */
  get compressionBacklogBytes(): number {
    if (this.compressionDelayMs === undefined) return 0;
    let bytes = 0;
    for (const { info } of this.#segments.list)
      if (awaitsCompression(info)) bytes += info.sizeBytes;
    return bytes;
  }

  /** The last index of the newest closed segment; 0 without one. */
  get closedThroughIndex(): number {
    return this.#segments.list.findLast(({ info }) => info.isSealed)?.info.lastIndex ?? 0;
  }

  /** Size at which the newest segment is closed. The topic's configuration sets it. */
  get segmentBytes(): number {
    return this.#context.limits.segmentBytes;
  }

  set segmentBytes(value: number) {
    this.#context.limits = { ...this.#context.limits, segmentBytes: value };
  }

  /** Age at which `closeIfDue` or an append closes the newest segment; undefined for no limit. */
  get segmentMs(): number | undefined {
    return this.#context.limits.segmentMs;
  }

  set segmentMs(value: number | undefined) {
    this.#context.limits = { ...this.#context.limits, segmentMs: value };
  }

  /** Age until which a small segment stays open beyond `segmentMs`. */
  get smallSegmentMs(): number {
    return this.#context.limits.smallSegmentMs;
  }

  set smallSegmentMs(value: number) {
    this.#context.limits = { ...this.#context.limits, smallSegmentMs: value };
  }
}

function needsPieces({ pieces, salvageIndex }: Segment): boolean {
  return pieces.isBehind && salvageIndex === undefined;
}
