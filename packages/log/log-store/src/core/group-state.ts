import { assert } from "@stratalog/base";
import type { GroupCheckpoint } from "./checkpoint-format.ts";
import { type CleaningState, NEVER_CLEANED } from "./compaction/cleaning-state.ts";
import type { Frame } from "./frame.ts";
import { frameToCache } from "./frame-memory.ts";
import { FrameTail } from "./frame-tail.ts";
import type { StoredHardState } from "./hard-state.ts";
import { LogShape } from "./log-shape.ts";
import type { StoredMembership } from "./membership.ts";
import type { NetChange, PendingChange } from "./pending-changes.ts";
import type { Evictable, TailBudget } from "./tail-budget.ts";
import type { LogReset } from "./wal-records.ts";

/** Receives the WAL records of a write: the batch that is being filled. */
export interface RecordSink {
  readonly batch: number;
  addEntry(group: number, frame: Frame): void;
  addHardState(group: number, hardState: StoredHardState): void;
  addTruncate(group: number, from: number, nextOffset: number): void;
  addReset(group: number, reset: LogReset): void;
  addMembership(group: number, membership: StoredMembership): void;
}

/** The changes of one group in one write, applied in the order of these fields. */
export interface GroupChange {
  readonly reset?: LogReset | undefined;
  readonly truncateFrom?: number | undefined;
  readonly frames: readonly Frame[];
  readonly hardState?: StoredHardState | undefined;
  readonly membership?: StoredMembership | undefined;
}

/**
 * One group's log in memory: its bounds and terms (`shape`), its newest frames (`tail`), and the
 * pending changes, which are not yet in its segments. A `batch` is the number of the write-ahead
 * log (WAL) batch that holds a change. Does no I/O.
 *
 * Invariants: commit ≤ lastIndex. Frames above `flushedIndex` are in the tail. A frame at or below
 * it is in a segment with the same content.
 */
export class GroupState implements Evictable {
  readonly group: number;
  readonly shape: LogShape;
  readonly tail: FrameTail;
  hardState: StoredHardState;
  logStartOffset: number;
  /** Frames at and below this index may be removed, segment by segment. */
  droppableIndex: number;
  /**
   * Frames above this index are not applied yet. Infinite until the state machine reports its
   * progress.
   */
  appliedIndex = Number.POSITIVE_INFINITY;
  /** Changes whenever frames that a reader may be using are removed. */
  generation = 0;
  /** Highest index that is in a segment and still part of the log. */
  flushedIndex: number;
  /**
   * Damage that a reader found in the segments. The replica may not vote, lead or acknowledge from
   * then on.
   */
  damage: string | undefined;
  /** Base indexes of the segments that wait for a repair, while the replica goes on. */
  readonly damagedSegments: Set<number>;
  cleaning: CleaningState;
  /**
   * The segments have no record that an erasure mark below this offset removes. Replaced files and
   * the write-ahead log may, until `cleaning.erasedOffset` has followed.
   */
  filteredOffset: number;
  /** How often a repair has lowered `cleaning.erasedOffset` since the log was opened. */
  erasureSetbacks = 0;
  /** Another replica needs frames from here that are compacted this far, so a pass is due. */
  wantedCleanOffset = 0;
  /** How often compaction or a repair has replaced segments since the log was opened. */
  rewriteCount = 0;
  #pending: PendingChange[] = [];
  #pendingBytes = 0;
  #pendingCount = 0;
  readonly #budget: TailBudget;

  constructor(checkpoint: GroupCheckpoint, budget: TailBudget) {
    this.group = checkpoint.descriptor.group;
    this.#budget = budget;
    this.shape = new LogShape(this.group, checkpoint);
    this.tail = new FrameTail(checkpoint.lastIndex + 1);
    this.hardState = checkpoint.hardState;
    this.logStartOffset = checkpoint.logStartOffset;
    this.droppableIndex = checkpoint.droppableIndex;
    this.flushedIndex = checkpoint.lastIndex;
    this.cleaning = checkpoint.cleaning ?? NEVER_CLEANED;
    this.filteredOffset = this.cleaning.erasedOffset ?? 0;
    this.damagedSegments = new Set(checkpoint.damagedSegments);
  }

  /** Bytes of frames that are not yet in a segment. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** WAL batch of the oldest change that is not yet in a segment; undefined when there is none. */
  get oldestPendingBatch(): number | undefined {
    return this.#pending[0]?.batch;
  }

  /** Applies a write, visible at once, and adds its records to the sink. */
  apply(change: GroupChange, sink: RecordSink): void {
    assert(this.tail.firstIndex <= this.flushedIndex + 1, "an unflushed frame was evicted");
    if (change.reset !== undefined) {
      sink.addReset(this.group, change.reset);
      this.reset(change.reset, sink.batch);
    }
    if (change.truncateFrom !== undefined && change.truncateFrom <= this.shape.lastIndex) {
      this.#applyTruncate(change.truncateFrom, change.frames[0], sink);
    }
    for (const frame of change.frames) sink.addEntry(this.group, frame);
    if (change.frames.length > 0) this.append(change.frames, sink.batch);
    if (change.hardState !== undefined) {
      const { term, vote, commit } = change.hardState;
      assert(term >= this.hardState.term, () => `term ${term} after ${this.hardState.term}`);
      // Clamped: a commit index beyond the log would otherwise look like a lost entry after a
      // restart.
      const clamped = { term, vote, commit: Math.min(commit, this.shape.lastIndex) };
      this.hardState = clamped;
      sink.addHardState(this.group, clamped);
    }
    const { membership } = change;
    if (membership !== undefined) {
      sink.addMembership(this.group, membership);
      this.shape.membership = membership;
      this.#pending.push({ type: "membership", batch: sink.batch, membership });
    }
  }

  #applyTruncate(from: number, next: Frame | undefined, sink: RecordSink): void {
    assert(from > this.hardState.commit, () => `truncate ${from}, commit ${this.hardState.commit}`);
    const nextOffset = this.#offsetAt(from, next);
    sink.addTruncate(this.group, from, nextOffset);
    this.truncate(from, nextOffset, sink.batch);
  }

  /**
   * Offset at which the frame `index` begins. Uncommitted frames are usually in memory. After a
   * restart they may not be: then the offset comes from the table of terms, or from `replacement`,
   * the new frame at that index. The offset is verified later, when the segment is cut.
   */
  #offsetAt(index: number, replacement: Frame | undefined): number {
    const held = this.tail.at(index);
    if (held !== undefined) return held.baseOffset;
    const run = this.shape.runs.list.find((candidate) => candidate.startIndex === index);
    if (run !== undefined) return run.startOffset;
    assert(replacement?.index === index, () => `no offset known at index ${index}`);
    return replacement.baseOffset;
  }

  append(given: readonly Frame[], batch: number): void {
    const frames = given.map((frame) => frameToCache(frame, this.#budget.slabs));
    let bytes = 0;
    for (const frame of frames) {
      this.shape.append(frame);
      this.tail.append(frame);
      bytes += frame.byteLength;
    }
    this.#pending.push({ type: "append", batch, frames });
    this.#pendingBytes += bytes;
    this.#pendingCount += frames.length;
    this.#budget.added(bytes, frames.length);
  }

  truncate(from: number, nextOffset: number, batch: number): void {
    this.generation++;
    this.shape.truncateSuffix(from, nextOffset);
    this.#budget.removed(this.tail.truncateSuffix(from));
    this.flushedIndex = Math.min(this.flushedIndex, from - 1);
    this.#pending.push({ type: "truncate", batch, from, nextOffset });
  }

  reset(reset: LogReset, batch: number): void {
    this.generation++;
    this.shape.reset(reset);
    this.damagedSegments.clear();
    this.#budget.removed(this.tail.reset(reset.index + 1));
    this.logStartOffset = Math.max(this.logStartOffset, reset.nextOffset);
    this.droppableIndex = Math.max(this.droppableIndex, reset.index);
    this.flushedIndex = reset.index;
    // The log begins at a committed point: nothing at or below it can be truncated.
    const { term, vote, commit } = this.hardState;
    this.hardState = { term, vote, commit: Math.max(commit, reset.index) };
    this.#pending.push({ type: "reset", batch, reset });
  }

  /**
   * Files were cut or replaced: a concurrent read may have seen old and new bytes mixed, or a
   * missing file.
   */
  filesChanged(): void {
    this.generation++;
  }

  /** Compaction replaced segments up to an index. Memory must not serve what they lack. */
  rewritten(lastIndex: number): void {
    this.generation++;
    this.rewriteCount++;
    this.#budget.removed(this.evictThrough(lastIndex));
  }

  /** Removes the frames below `first`, which are in segments. */
  truncatePrefix(first: number, firstOffset: number): void {
    this.generation++;
    this.shape.truncatePrefix(first, firstOffset);
    for (const base of this.damagedSegments) if (base < first) this.damagedSegments.delete(base);
    this.#budget.removed(this.tail.truncatePrefix(first));
  }

  /** The frames of a WAL batch; undefined when a truncation or reset is pending up to it. */
  appendedIn(batch: number): readonly Frame[] | undefined {
    const frames: Frame[] = [];
    for (const change of this.#pending) {
      if (change.batch > batch) break;
      if (change.type === "truncate" || change.type === "reset") return undefined;
      if (change.type !== "append" || change.batch < batch) continue;
      for (const frame of change.frames) frames.push(frame);
    }
    return frames;
  }

  /** Removes and returns the pending changes up to a WAL batch, to be written to segments. */
  takePending(throughBatch: number): readonly PendingChange[] {
    const end = this.#pending.findIndex((change) => change.batch > throughBatch);
    return this.#pending.splice(0, end === -1 ? this.#pending.length : end);
  }

  /** Changes were written to segments, whose highest index is now `lastIndex`. */
  flushed(lastIndex: number, { frameBytes, frameCount }: NetChange): void {
    // A truncation or reset that is still pending makes frames in the segments obsolete.
    let held = lastIndex;
    for (const change of this.#pending) {
      if (change.type === "truncate") held = Math.min(held, change.from - 1);
      if (change.type === "reset") held = change.reset.index;
    }
    this.flushedIndex = Math.min(held, this.shape.lastIndex);
    this.#pendingBytes -= frameBytes;
    this.#pendingCount -= frameCount;
    this.#budget.unpinned(frameBytes, frameCount);
    if (frameBytes > 0) this.#budget.becameEvictable(this, this.flushedIndex);
  }

  /** Puts changes back at the front of the queue, because the disk had no space for them. */
  giveBack(changes: readonly PendingChange[]): void {
    this.#pending.unshift(...changes);
  }

  get firstHeldIndex(): number {
    return this.tail.firstIndex;
  }

  evictThrough(index: number): number {
    return this.tail.truncatePrefix(Math.min(index, this.flushedIndex) + 1);
  }

  /** Evicts the flushed frames that are older than all those used since the previous call. */
  evictUnused(): void {
    this.#budget.removed(this.evictThrough(this.tail.takeOldestUsedIndex() - 1));
  }

  /** Frees the memory of a dropped group. */
  release(): void {
    this.#budget.removed(this.tail.reset(this.shape.lastIndex + 1));
    this.#budget.unpinned(this.#pendingBytes, this.#pendingCount);
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#pendingCount = 0;
  }
}
