import { assert, CodedError, laterRelease, present } from "@stratalog/base";
import type { SegmentFacts } from "../core/checkpoint-format.ts";
import { segmentFileName } from "../core/file-names.ts";
import type { Frame } from "../core/frame.ts";
import { lastIndexOf } from "../core/gap-frame.ts";
import { encodeIndexBlock } from "../core/index-file.ts";
import {
  decodeSegmentHeader,
  encodeFrames,
  encodeSegmentHeader,
  frameMemoryBytes,
  SEGMENT_HEADER_BYTES,
} from "../core/segment-format.ts";
import { type IndexEntry, SparseIndex } from "../core/sparse-index.ts";
import { FileSystemError, type Freeing, isDiskFull, isUnreadable } from "../ports/file-system.ts";
import { loadIndex, readIndexFile } from "./index-loader.ts";
import { removeIfThere } from "./remove-if-there.ts";
import type { SegmentContext } from "./segment-context.ts";
import {
  factsWith,
  frameTimestamp,
  type FrameVisitor,
  type ScanRange,
  SegmentScanner,
} from "./segment-scan.ts";

const SCAN_BLOCK_BYTES = 256 * 1024;

/** Whether written bytes stay in the page cache. */
export type Caching = "cached" | "uncached";

interface Reading extends Pick<ScanRange, "blockBytes" | "kept" | "readerChecks" | "isLookup"> {
  /** The file's real size, which after a crash may be below `facts.sizeBytes`. */
  readonly fileBytes?: number;
}

/** Where a search in a segment begins. */
export type SearchKey =
  | { readonly by: "index"; readonly index: number }
  | { readonly by: "offset"; readonly offset: number }
  | { readonly by: "timestamp"; readonly timestampMs: number };

/**
 * One file of frames (Raft entries), with a sparse index whose rows give their positions. Only the
 * newest segment grows, at its end. A cut seals a segment against appends, so a row stays right
 * while it points inside the file. `facts` is what a checkpoint stores about the segment.
 *
 * Invariants: frames [baseIndex, lastIndex] are in [SEGMENT_HEADER_BYTES, sizeBytes). Bytes above
 * that are not part of the segment.
 */
export class Segment {
  readonly #context: SegmentContext;
  readonly #scanner: SegmentScanner;
  readonly path: string;
  readonly indexPath: string;
  freeing: Freeing = "at-once";
  #facts: SegmentFacts;
  #index: SparseIndex | undefined;
  #loading: Promise<SparseIndex> | undefined;
  /** The next frame that begins at or after this byte gets an index row. */
  #nextRowPosition = 0;
  /** Rows and size of the index file. Undefined: `persistIndex` writes the file from its start. */
  #persisted: { readonly rows: number; readonly fileBytes: number } | undefined;
  #isPadded = false;

  constructor(context: SegmentContext, facts: SegmentFacts) {
    this.#context = context;
    this.#scanner = new SegmentScanner(context);
    this.#facts = facts;
    const { baseIndex, generation } = facts;
    this.path = `${context.directory}/${segmentFileName(baseIndex, "seg", generation)}`;
    this.indexPath = `${context.directory}/${segmentFileName(baseIndex, "idx", generation)}`;
  }

  /** Creates the file with its header. The caller syncs the directory. */
  static async create(
    context: SegmentContext,
    base: { readonly index: number; readonly offset: number; readonly createdMs: number },
  ): Promise<Segment> {
    const facts: SegmentFacts = {
      baseIndex: base.index,
      baseOffset: base.offset,
      lastIndex: base.index - 1,
      nextOffset: base.offset,
      sizeBytes: SEGMENT_HEADER_BYTES,
      maxTimestampMs: -1,
      hasAllTimes: context.mayMarkTimes() || undefined,
      createdMs: base.createdMs,
      identity: context.nextIdentity(),
      isSealed: false,
    };
    const segment = new Segment(context, facts);
    segment.#index = new SparseIndex(base.index, base.offset);
    const { group, replicaEpoch } = context;
    const header = encodeSegmentHeader({ group, replicaEpoch, ...facts });
    await context.handles.create(segment.path);
    try {
      await context.handles.write(segment.path, (handle) => handle.write([header], 0));
    } catch (error) {
      // The disk is full. The next attempt must not find a file of this name.
      await segment.remove();
      throw error;
    }
    return segment;
  }

  get facts(): SegmentFacts {
    return this.#facts;
  }
  get isEmpty(): boolean {
    return this.#facts.lastIndex < this.#facts.baseIndex;
  }
  get isIndexLoaded(): boolean {
    return this.#index !== undefined;
  }
  get indexRows(): number {
    return this.#index?.count ?? 0;
  }

  /**
   * Verifies the file's header against `facts`; returns the file's size. Rejects with
   * STORAGE_DAMAGED, or with UNSUPPORTED_VERSION when a later release wrote it.
   */
  async verify(): Promise<number> {
    try {
      return await this.#context.handles.read(this.path, async (handle) => {
        const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
        const [count, sizeBytes] = await Promise.all([handle.read(bytes, 0), handle.sizeBytes()]);
        const header = count === bytes.length ? decodeSegmentHeader(bytes) : undefined;
        if (header === "later") throw laterRelease(this.path);
        const isOurs =
          header?.group === this.#context.group &&
          header.baseIndex === this.#facts.baseIndex &&
          header.identity === this.#facts.identity;
        if (!isOurs) throw this.#damaged("its header is invalid or belongs to another segment");
        return sizeBytes;
      });
    } catch (error) {
      if (error instanceof FileSystemError && error.code === "ENOENT") {
        throw this.#damaged("the file is missing");
      }
      if (isUnreadable(error)) throw this.#damaged("the disk cannot read it");
      throw error;
    }
  }

  /** Writes frames behind the end. They are no part of the segment before `extend`. */
  async stage(frames: readonly Frame[], caching: Caching): Promise<void> {
    assert(!this.#facts.isSealed, () => `append to the sealed segment ${this.path}`);
    const { group, buffers, handles } = this.#context;
    const start = this.#facts.sizeBytes;
    this.#isPadded ||= caching === "uncached";
    const method = caching === "uncached" ? "appendUncached" : "write";
    await buffers.lend(frameMemoryBytes(frames), (memory) =>
      handles.write(this.path, (handle) =>
        handle[method](encodeFrames(group, frames, memory), start),
      ),
    );
  }

  /** Adds the staged frames to facts and index. */
  extend(frames: readonly Frame[]): void {
    const index = present(this.#index, "the index of an open segment");
    this.#facts = factsWith(this.#facts, frames, (frame, position, maxTimestampBefore) => {
      if (position < this.#nextRowPosition) return;
      index.addFrame(frame, position, maxTimestampBefore);
      this.#nextRowPosition = position + this.#context.indexIntervalBytes;
    });
  }

  /** Removes the zeros behind an uncached append. No frames may be staged. */
  async trim(): Promise<void> {
    if (!this.#isPadded) return;
    try {
      await this.#context.handles.write(this.path, (file) => file.truncate(this.#facts.sizeBytes));
    } catch (error) {
      // A copy-on-write file system needs space for this. Recovery cuts the zeros too.
      if (!isDiskFull(error)) throw error;
    }
    this.#isPadded = false;
  }

  /**
   * Removes the frames at `from` and above from the file and seals the segment; returns the offset
   * at which `from` began. Rejects with STORAGE_DAMAGED when earlier frames are missing.
   * `fileBytes` is the file's real size, which after a crash may differ from `facts.sizeBytes`.
   */
  async cut(from: number, fileBytes: number): Promise<number> {
    const facts = this.#facts;
    assert(
      from > facts.baseIndex && from <= facts.lastIndex + 1,
      () => `cut ${this.path} at ${from}`,
    );
    const index = await this.index(fileBytes);
    const floor = index.floorByIndex(from - 1);
    // A file that has lost all of its frames has no index row.
    if (floor === undefined) throw this.#damaged(`frame ${from - 1} is missing`);
    let maxTimestampMs = floor.maxTimestampBefore;
    let sizeBytes = 0;
    let nextOffset = -1;
    const endPosition = Math.min(facts.sizeBytes, fileBytes);
    await this.#scanner.scan(this.#range(floor.position, endPosition), (frame, position) => {
      maxTimestampMs = Math.max(maxTimestampMs, frameTimestamp(frame));
      if (lastIndexOf(frame) !== from - 1) return true;
      sizeBytes = position + frame.byteLength;
      nextOffset = frame.baseOffset + frame.span;
      return false;
    });
    if (nextOffset < 0) throw this.#damaged(`frame ${from - 1} is missing`);
    await this.#context.handles.write(this.path, (handle) => handle.truncate(sizeBytes));
    index.truncateSuffix(sizeBytes);
    this.#persisted = undefined;
    this.#facts = {
      ...facts,
      lastIndex: from - 1,
      nextOffset,
      sizeBytes,
      maxTimestampMs,
      isSealed: true,
    };
    return nextOffset;
  }

  /** Cuts off the bytes that no checkpoint contains, and seals the segment. */
  async cutToCheckpoint(): Promise<void> {
    const { sizeBytes } = this.#facts;
    await this.#context.handles.write(this.path, (handle) => handle.truncate(sizeBytes));
    this.#facts = { ...this.#facts, isSealed: true };
  }

  /** Closes the segment for appends. */
  async seal(): Promise<void> {
    await this.trim();
    this.#facts = { ...this.#facts, isSealed: true };
    await this.persistIndex();
    this.#context.indexes.touch(this);
  }

  async sync(): Promise<void> {
    await this.#context.handles.sync(this.path);
  }

  /**
   * Appends new rows to the index file. The file is never synced, because a scan can rebuild it.
   */
  async persistIndex(): Promise<void> {
    const index = this.#index;
    if (index === undefined) return;
    const persisted = this.#persisted ?? { rows: 0, fileBytes: 0 };
    const rows = index.count;
    if (rows === persisted.rows) return;
    const { sizeBytes, maxTimestampMs, isSealed } = this.#facts;
    const lagBytes = sizeBytes - index.entry(persisted.rows).position;
    if (!isSealed && lagBytes < this.#context.indexLagBytes) return;
    const block = encodeIndexBlock(this.#facts, index, {
      fromRow: persisted.rows,
      coveredBytes: sizeBytes,
      maxTimestamp: maxTimestampMs,
    });
    try {
      await this.#context.handles.write(this.indexPath, async (handle) => {
        await handle.write([block], persisted.fileBytes);
        if (persisted.fileBytes === 0) await handle.truncate(block.length);
      });
    } catch (error) {
      // Without space or a free descriptor the index can wait: its rows stay in memory.
      if (error instanceof FileSystemError && ["ENOSPC", "EMFILE"].includes(error.code)) return;
      throw error;
    }
    this.#persisted = { rows, fileBytes: persisted.fileBytes + block.length };
  }

  /** Removes the index from memory; the next use reads it again. Only for sealed segments. */
  unloadIndex(): void {
    if (!this.#facts.isSealed) return;
    this.#index = undefined;
    this.#persisted = undefined;
  }

  /** The index from memory; else from the index file, plus a scan of the frames that it lacks. */
  async index(fileBytes = this.#facts.sizeBytes): Promise<SparseIndex> {
    if (this.#facts.isSealed) this.#context.indexes.touch(this);
    if (this.#index !== undefined) return this.#index;
    const endPosition = Math.min(this.#facts.sizeBytes, fileBytes);
    // A segment with one row is read as fast as its index file.
    const isTiny =
      endPosition < Math.min(this.#context.indexIntervalBytes, this.#context.indexLagBytes);
    this.#loading ??= isTiny
      ? this.#loadIndex(endPosition, new Uint8Array(0))
      : readIndexFile(this.#context, this.indexPath).then((file) =>
          this.#loadIndex(endPosition, file),
        );
    try {
      this.#index = await this.#loading;
      return this.#index;
    } finally {
      this.#loading = undefined;
    }
  }

  async #loadIndex(endPosition: number, file: Uint8Array): Promise<SparseIndex> {
    const loaded = await loadIndex(this.#context, this.#facts, this.#range(0, endPosition), file);
    this.#nextRowPosition = loaded.nextRowPosition;
    return loaded.index;
  }

  /**
   * Visits frames in order from the index row at or below a key. When an index row does not match
   * the frame at its position, the index is built again from the segment.
   */
  async scanFrom(key: SearchKey, reading: Reading, visit: FrameVisitor): Promise<void> {
    const index = await this.index(reading.fileBytes);
    const row = floorOf(index, key);
    let isFirst = true;
    try {
      await this.#scanFromRow(row, reading, (frame, position) => {
        isFirst = false;
        return visit(frame, position);
      });
    } catch (error) {
      const isRowSuspect = isFirst && row !== undefined && CodedError.is(error);
      if (!isRowSuspect || this.#index !== index) throw error;
      // The scan failed at its first frame, so the row may be wrong. Passing an empty index file
      // rebuilds the index from the whole segment.
      this.#index = await this.#loadIndex(this.#facts.sizeBytes, new Uint8Array(0));
      this.#persisted = undefined;
      await this.#scanFromRow(floorOf(this.#index, key), reading, visit);
    }
  }

  async #scanFromRow(
    row: IndexEntry | undefined,
    reading: Reading,
    visit: FrameVisitor,
  ): Promise<void> {
    const position = row?.position ?? SEGMENT_HEADER_BYTES;
    const sizeBytes = Math.min(this.#facts.sizeBytes, reading.fileBytes ?? Infinity);
    // Ends the read between two frames: a frame split by this read would be read again.
    const index = position + reading.blockBytes < sizeBytes ? this.#index : undefined;
    const fittedBytes =
      reading.isLookup === true && row !== undefined
        ? index?.lookupBytes(row, this.#facts, reading.blockBytes)
        : index?.wholeFrameBytes(position, reading.blockBytes);
    const blockBytes = fittedBytes ?? reading.blockBytes;
    let isFirst = true;
    await this.#scanner.scan(
      { ...this.#range(position, sizeBytes), ...reading, blockBytes },
      (frame, at) => {
        if (isFirst && row !== undefined && frame.index !== row.index) {
          throw this.#damaged(`index row ${row.index} points at frame ${frame.index}`);
        }
        isFirst = false;
        return visit(frame, at);
      },
    );
  }

  /** Closes the files without a sync. */
  close(): void {
    this.#context.indexes.forget(this);
    this.#context.handles.forget(this.path);
    this.#context.handles.forget(this.indexPath);
  }

  /** Closes the files and removes them. */
  async remove(): Promise<void> {
    this.close();
    await removeIfThere(this.#context.fileSystem, this.path, this.freeing);
    await removeIfThere(this.#context.fileSystem, this.indexPath);
  }

  #range(position: number, endPosition: number) {
    const { group } = this.#context;
    return { path: this.path, group, position, endPosition, blockBytes: SCAN_BLOCK_BYTES };
  }

  #damaged(reason: string, position = 0): CodedError {
    return new CodedError(
      "STORAGE_DAMAGED",
      `${this.path} at byte ${position}: ${reason}; the replica has to be replaced`,
      { details: { file: this.path, position, reason } },
    );
  }
}

function floorOf(index: SparseIndex, key: SearchKey) {
  switch (key.by) {
    case "index":
      return index.floorByIndex(key.index);
    case "offset":
      return index.floorByOffset(key.offset);
    case "timestamp":
      return index.floorByTimestamp(key.timestampMs);
  }
}
