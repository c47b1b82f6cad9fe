import { assert, CodedError } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { parseSegmentFileName } from "../../core/file-names.ts";
import type { Frame } from "../../core/frame.ts";
import type { NetChange } from "../../core/pending-changes.ts";
import { rollReason } from "../../core/roll-policy.ts";
import { removeIfThere } from "../files/remove-if-there.ts";
import { type Caching, Segment } from "./segment.ts";
import type { SegmentContext } from "./segment-context.ts";

/** Maximum bytes of one segment write. A piece of a copy fits, with a frame from the last one. */
const WRITE_BYTES_MAX = 8 * 1024 * 1024;

/**
 * The segments of one group, ascending and without a gap. Callers run methods that change files one
 * at a time.
 */
export class SegmentSet {
  readonly #context: SegmentContext;
  #segments: Segment[];
  /** Segments whose bounds or size changed since the last `takeChanges`. */
  readonly #changed = new Set<Segment>();
  /** Base indexes of the segments that were removed since the last `takeChanges`. */
  readonly #removed = new Set<number>();
  readonly #unsynced = new Set<Segment>();
  #isDirectoryDirty = false;

  constructor(context: SegmentContext, segmentInfos: readonly SegmentInfo[]) {
    this.#context = context;
    this.#segments = segmentInfos.map((info) => new Segment(context, info));
  }

  get context(): SegmentContext {
    return this.#context;
  }

  get list(): readonly Segment[] {
    return this.#segments;
  }

  /** Whether a checkpoint has anything to sync or to store. */
  get hasChanges(): boolean {
    return (
      this.#isDirectoryDirty || this.#changed.size + this.#removed.size + this.#unsynced.size > 0
    );
  }

  /** Highest index in any segment; undefined when there is none. */
  get lastIndex(): number | undefined {
    return this.#segments.at(-1)?.info.lastIndex;
  }

  /** A generation above that of every file of the log, so that no name with it is taken. */
  get nextGeneration(): number {
    return 1 + this.#segments.reduce((max, { info }) => Math.max(max, info.generation ?? 0), 0);
  }

  /** The segment that holds an index. */
  segmentOfIndex(index: number): Segment | undefined {
    return this.#segments.findLast((segment) => segment.info.baseIndex <= index);
  }

  /** The first segment that holds records at or after an offset. */
  segmentOfOffset(offset: number): Segment | undefined {
    return this.#segments.find((segment) => segment.info.nextOffset > offset);
  }

  /** Writes changes of the log whose WAL records are durable. */
  async take(change: NetChange): Promise<void> {
    if (change.reset !== undefined) await this.removeFrom(0);
    if (change.truncate !== undefined) {
      const { from, nextOffset } = change.truncate;
      const cutOffset = await this.truncateSuffix(from);
      assert(
        cutOffset === undefined || cutOffset === nextOffset,
        () =>
          `${this.#context.directory}: ${from} begins at offset ${cutOffset}, not ${nextOffset}`,
      );
    }
    await this.append(change.frames);
  }

  /** Appends frames, and begins new segments as the limits demand. */
  async append(frames: readonly Frame[], caching: Caching = "cached"): Promise<void> {
    const { lastIndex = -1 } = this;
    assert(
      frames[0] === undefined || frames[0].index > lastIndex,
      () => `${this.#context.directory}: ${frames[0]?.index} comes after ${lastIndex}`,
    );
    let written = 0;
    while (written < frames.length) {
      const segment = await this.#openSegmentFor(frames[written] as Frame);
      const end = this.#fittingEnd(segment, frames, written);
      const fitting = frames.slice(written, end);
      await segment.stage(fitting, caching);
      this.extend(segment, fitting);
      written = end;
    }
  }

  /** The newest segment, if it can take all these frames without a read or a new segment. */
  segmentWithRoom(frames: readonly Frame[]): Segment | undefined {
    const newest = this.#segments.at(-1);
    if (newest === undefined || newest.info.isSealed || !newest.isIndexLoaded) return undefined;
    return this.#allFit(newest, frames, 0, Number.POSITIVE_INFINITY) ? newest : undefined;
  }

  /** Adds the frames that were staged in a segment. */
  extend(segment: Segment, frames: readonly Frame[]): void {
    segment.extend(frames);
    this.#changed.add(segment);
    // Also when the frames are synced: the next `sync` writes the index file.
    this.#unsynced.add(segment);
  }

  /** The segment for a frame: the newest one, or a new one when that is sealed or full. */
  async #openSegmentFor(frame: Frame): Promise<Segment> {
    const newest = this.#segments.at(-1);
    if (newest !== undefined && !newest.info.isSealed) {
      const isWhole = await hasIndex(newest);
      if (isWhole && this.#rollReason(newest, frame, 0) === undefined) return newest;
    }
    return this.roll(frame, this.#context.clock.wallMs());
  }

  /** Seals the newest segment, and begins one for a frame. */
  async roll(frame: Frame, createdMs: number): Promise<Segment> {
    await this.sealNewest();
    const base = { index: frame.index, offset: frame.baseOffset, createdMs };
    const created = await Segment.create(this.#context, base);
    this.#isDirectoryDirty = true;
    this.#unsynced.add(created);
    this.#segments.push(created);
    return created;
  }

  /** Closes the newest segment for appends. */
  async sealNewest(): Promise<void> {
    const newest = this.#segments.at(-1);
    if (newest === undefined || newest.info.isSealed) return;
    this.#changed.add(newest);
    await newest.seal();
  }

  /** Why a frame needs a new segment, with `queuedBytes` ahead of it; undefined when it fits. */
  #rollReason(segment: Segment, frame: Frame, queuedBytes: number) {
    const { baseIndex, baseOffset, createdMs, sizeBytes } = segment.info;
    const open = {
      baseIndex,
      baseOffset,
      createdMs,
      sizeBytes: sizeBytes + queuedBytes,
      indexRows: segment.indexRows,
      isEmpty: segment.isEmpty && queuedBytes === 0,
    };
    const { index, byteLength } = frame;
    const next = { index, endOffset: frame.baseOffset + frame.span, byteLength };
    return rollReason(open, next, this.#context.limits, this.#context.clock.wallMs());
  }

  /** The `end` for which `frames[start, end)` fit into the segment in one write; at least one. */
  #fittingEnd(segment: Segment, frames: readonly Frame[], start: number): number {
    if (this.#allFit(segment, frames, start, WRITE_BYTES_MAX)) return frames.length;
    let bytes = 0;
    let end = start;
    while (end < frames.length && bytes < WRITE_BYTES_MAX) {
      const frame = frames[end] as Frame;
      if (this.#rollReason(segment, frame, bytes) !== undefined) break;
      bytes += frame.byteLength;
      end++;
    }
    return Math.max(end, start + 1);
  }

  /** Fast path without a check of each frame: the last frame fits behind all others. */
  #allFit(segment: Segment, frames: readonly Frame[], start: number, maxBytes: number): boolean {
    let bytes = 0;
    for (let at = start; at < frames.length; at++) bytes += (frames[at] as Frame).byteLength;
    const last = frames.at(-1) as Frame;
    const queuedBytes = bytes - last.byteLength;
    const hasRows = segment.indexRows + frames.length < this.#context.limits.indexRowsMax;
    return (
      bytes <= maxBytes && hasRows && this.#rollReason(segment, last, queuedBytes) === undefined
    );
  }

  /**
   * Removes the frames at `from` and above. When a file had to be cut, returns the offset at which
   * `from` began.
   */
  async truncateSuffix(from: number): Promise<number | undefined> {
    await this.removeFrom(from);
    const last = this.#segments.at(-1);
    if (last === undefined || last.info.lastIndex < from) return undefined;
    return this.cut(last, from, last.info.sizeBytes);
  }

  /**
   * Treats the newest segment as if it ended before `from`, because its file cannot be cut there.
   */
  endBefore({ from, nextOffset }: { readonly from: number; readonly nextOffset: number }): void {
    const last = this.#segments.pop();
    assert(last !== undefined, "a segment to end");
    this.#forget(last);
    const info = { ...last.info, lastIndex: from - 1, nextOffset, isSealed: true };
    const ended = new Segment(this.#context, info);
    this.#segments.push(ended);
    this.#changed.add(ended);
    this.#unsynced.add(ended);
  }

  /** Removes the frames from index `from` on, in a file of `fileBytes`. Returns the next offset. */
  async cut(segment: Segment, from: number, fileBytes: number): Promise<number> {
    const nextOffset = await segment.cut(from, fileBytes);
    this.#changed.add(segment);
    this.#unsynced.add(segment);
    return nextOffset;
  }

  /** Cuts off the bytes of the newest segment that no checkpoint contains. */
  async cutToCheckpoint(segment: Segment): Promise<void> {
    await segment.cutToCheckpoint();
    this.#changed.add(segment);
    this.#unsynced.add(segment);
  }

  /** Removes every segment that begins at `from` or above, newest first. */
  async removeFrom(from: number): Promise<void> {
    for (let last = this.#segments.at(-1); last !== undefined; last = this.#segments.at(-1)) {
      if (last.info.baseIndex < from) return;
      this.#segments.pop();
      await this.#remove(last);
    }
  }

  /**
   * Removes the segments below `first` from the set. The caller removes their files once a
   * checkpoint without them is durable.
   */
  detachPrefix(first: number): readonly Segment[] {
    // Compares base indexes, because a new segment has no frame yet.
    const kept = this.#segments.findIndex((segment) => segment.info.baseIndex >= first);
    const detached = this.#segments.splice(0, kept === -1 ? this.#segments.length : kept);
    for (const segment of detached) {
      this.#forget(segment);
      this.#removed.add(segment.info.baseIndex);
    }
    return detached;
  }

  /**
   * Puts synced segments in the place of consecutive ones with the same entries. The caller removes
   * the old files once a checkpoint without them is durable.
   */
  replace(old: readonly Segment[], cleaned: readonly Segment[]): void {
    const at = this.#segments.findIndex((segment) => segment === old[0]);
    const isSame =
      old[0]?.info.baseIndex === cleaned[0]?.info.baseIndex &&
      old.at(-1)?.info.lastIndex === cleaned.at(-1)?.info.lastIndex;
    assert(at !== -1 && isSame, () => `${cleaned[0]?.path} cannot replace ${old[0]?.path}`);
    this.#segments.splice(at, old.length, ...cleaned);
    for (const segment of old) {
      segment.close();
      segment.freeing = "gradually";
      this.#forget(segment);
      this.#removed.add(segment.info.baseIndex);
    }
    for (const segment of cleaned) this.#changed.add(segment);
    this.#isDirectoryDirty = true;
  }

  /** Adds a sealed and synced segment after the newest one, which must be sealed too. */
  add(segment: Segment): void {
    assert(this.#segments.at(-1)?.info.isSealed !== false, "a segment follows an open one");
    this.#segments.push(segment);
    this.#changed.add(segment);
    this.#isDirectoryDirty = true;
  }

  markIncompressible(segment: Segment): void {
    segment.markIncompressible();
    this.#changed.add(segment);
  }

  async #remove(segment: Segment): Promise<void> {
    this.#forget(segment);
    this.#removed.add(segment.info.baseIndex);
    this.#isDirectoryDirty = true;
    await segment.remove();
  }

  #forget(segment: Segment): void {
    this.#changed.delete(segment);
    this.#unsynced.delete(segment);
  }

  /**
   * Removes segment files that no checkpoint knows. Their frames are in the WAL or in other
   * segments too, or were never acknowledged.
   */
  async removeUnknownFiles(): Promise<void> {
    const { fileSystem, directory } = this.#context;
    const known = new Set(
      this.#segments.flatMap((one) => [one.path, one.indexPath, one.piecesPath]),
    );
    for (const name of await fileSystem.list(directory)) {
      const parsed = parseSegmentFileName(name);
      if (parsed === undefined || known.has(`${directory}/${name}`)) continue;
      await removeIfThere(fileSystem, `${directory}/${name}`);
      this.#isDirectoryDirty = true;
    }
  }

  /** Makes all files and their names durable. */
  async sync(): Promise<void> {
    const unsynced = [...this.#unsynced];
    this.#unsynced.clear();
    for (const segment of unsynced) {
      await segment.sync();
      await segment.persistIndex();
    }
    await this.syncDirectory();
  }

  /** Makes the names of the files durable. */
  async syncDirectory(): Promise<void> {
    if (!this.#isDirectoryDirty) return;
    this.#isDirectoryDirty = false;
    try {
      await this.#context.fileSystem.syncDirectory(this.#context.directory);
    } catch (error) {
      this.#isDirectoryDirty = true;
      throw error;
    }
  }

  /** Has the next checkpoint replace `stored`, the segments of the last one, where they differ. */
  supersede(stored: readonly SegmentInfo[]): void {
    const outdated = new Set(stored);
    for (const segment of this.#segments) {
      if (!outdated.delete(segment.info)) this.#changed.add(segment);
    }
    for (const { baseIndex } of outdated) this.#removed.add(baseIndex);
  }

  /**
   * Changes since the last call, for the key-value store: segments to put, base indexes to delete.
   */
  takeChanges(): { readonly put: readonly SegmentInfo[]; readonly removed: readonly number[] } {
    const put = [...this.#changed].map((segment) => segment.info);
    const removed = [...this.#removed];
    this.#changed.clear();
    this.#removed.clear();
    return { put, removed };
  }
}

/**
 * Whether a segment's index is loaded or can be built. When damage prevents that, new frames go to
 * another segment: readers report the damage, and the flush succeeds.
 */
async function hasIndex(segment: Segment): Promise<boolean> {
  try {
    await segment.index();
    return true;
  } catch (error) {
    if (CodedError.is(error) && error.code === "STORAGE_DAMAGED") return false;
    throw error;
  }
}
