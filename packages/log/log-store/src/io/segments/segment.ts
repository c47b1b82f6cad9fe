import { assert, CodedError, laterRelease } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { segmentFileName } from "../../core/file-names.ts";
import type { Frame } from "../../core/frame.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import {
  decodeSegmentHeader,
  encodeFrames,
  encodeSegmentHeader,
  frameMemoryBytes,
  SEGMENT_HEADER_BYTES,
} from "../../core/segment-format.ts";
import type { IndexEntry, SearchKey, SparseIndex } from "../../core/sparse-index.ts";
import {
  FileSystemError,
  type Freeing,
  isDiskFull,
  isUnreadable,
} from "../../ports/file-system.ts";
import { blockOwnerOf, CompressedFile } from "../compression/compressed-file.ts";
import type { SalvageIndex } from "../range-repair/salvage-index.ts";
import { PieceFile } from "../pieces/piece-file.ts";
import { removeIfThere } from "../files/remove-if-there.ts";
import type { SegmentContext } from "./segment-context.ts";
import type { SegmentFile } from "./segment-file.ts";
import { type FrameRange, SegmentIndex } from "./segment-index.ts";
import {
  infoWith,
  frameTimestamp,
  type FrameVisitor,
  type ScanRange,
  SegmentScanner,
} from "./segment-scan.ts";

const SCAN_BLOCK_BYTES = 256 * 1024;

/** Whether written bytes stay in the page cache. */
export type Caching = "cached" | "uncached";

interface Reading extends Pick<ScanRange, "blockBytes" | "kept" | "readerChecks" | "isLookup"> {
  /** The file's real size, which after a crash may be below `info.sizeBytes`. */
  readonly fileBytes?: number;
}

/** What a start finds of a segment's file. */
export interface VerifiedFile {
  readonly plainBytes: number;
  /** A compressed file is cut or lacks its header. That costs only the blocks that are gone. */
  readonly isDamaged: boolean;
}

/** The row at which a scan begins, and the size of its reads. */
interface ScanStart {
  readonly row: IndexEntry | undefined;
  readonly blockBytes: number;
}

/**
 * One file of frames (Raft entries), with a sparse index whose rows give their positions. Only the
 * newest segment grows, at its end. A cut seals a segment against appends, so a row stays right
 * while it points inside the file. `info` is what a checkpoint stores about the segment.
 *
 * Invariants: frames [baseIndex, lastIndex] are in [SEGMENT_HEADER_BYTES, sizeBytes). Bytes above
 * that are not part of the segment. A compressed segment is sealed and committed, and has the
 * positions of its plain form.
 */
export class Segment implements SegmentFile {
  readonly #context: SegmentContext;
  readonly #scanner: SegmentScanner;
  readonly path: string;
  readonly indexPath: string;
  readonly piecesPath: string;
  readonly pieces: PieceFile;
  readonly compressed: CompressedFile | undefined;
  freeing: Freeing = "at-once";
  /** Set while the file is known to be damaged. Scans then read what is intact. */
  salvageIndex: SalvageIndex | undefined;
  #info: SegmentInfo;
  readonly #index: SegmentIndex;
  #isPadded = false;

  constructor(context: SegmentContext, info: SegmentInfo) {
    this.#context = context;
    this.#scanner = new SegmentScanner(context);
    this.#info = info;
    const { baseIndex, generation, storedBytes } = info;
    this.path = `${context.directory}/${segmentFileName(baseIndex, "seg", generation)}`;
    this.indexPath = `${context.directory}/${segmentFileName(baseIndex, "idx", generation)}`;
    this.piecesPath = `${context.directory}/${segmentFileName(baseIndex, "pcs", generation)}`;
    const file = {
      path: this.path,
      owner: blockOwnerOf(context, info),
      plainBytes: info.sizeBytes,
    };
    this.compressed =
      storedBytes === undefined ? undefined : new CompressedFile(context, { ...file, storedBytes });
    this.#index = new SegmentIndex(context, this);
    this.pieces = new PieceFile(context, this, this.#index);
  }

  /** Creates the file with its header. The caller syncs the directory. */
  static async create(
    context: SegmentContext,
    base: { readonly index: number; readonly offset: number; readonly createdMs: number },
  ): Promise<Segment> {
    const info: SegmentInfo = {
      baseIndex: base.index,
      baseOffset: base.offset,
      lastIndex: base.index - 1,
      nextOffset: base.offset,
      sizeBytes: SEGMENT_HEADER_BYTES,
      maxTimestampMs: -1,
      hasAllTimes: true,
      createdMs: base.createdMs,
      identity: context.nextIdentity(),
      isSealed: false,
    };
    const segment = new Segment(context, info);
    segment.#index.beginEmpty();
    const { group, replicaEpoch } = context;
    const header = encodeSegmentHeader({ group, replicaEpoch, ...info });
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

  get info(): SegmentInfo {
    return this.#info;
  }
  get isEmpty(): boolean {
    return this.#info.lastIndex < this.#info.baseIndex;
  }
  get isIndexLoaded(): boolean {
    return this.#index.isWritable;
  }
  get indexRows(): number {
    return this.#index.writableRowCount;
  }

  /**
   * Verifies the file's header and size against `info`. Rejects with STORAGE_DAMAGED, or with
   * UNSUPPORTED_VERSION when a later release wrote it.
   */
  async verify(): Promise<VerifiedFile> {
    const { storedBytes, baseIndex, identity } = this.#info;
    const { header, fileBytes } = await this.#readHeader();
    if (header === "later") throw laterRelease(this.path);
    const isOurs =
      typeof header === "object" &&
      header.group === this.#context.group &&
      header.baseIndex === baseIndex &&
      header.identity === identity;
    // Each block's checksum names its segment, so a compressed file can do without its header.
    if (storedBytes !== undefined && (isOurs || typeof header !== "object")) {
      return { plainBytes: this.#info.sizeBytes, isDamaged: !isOurs || fileBytes < storedBytes };
    }
    if (isOurs) return { plainBytes: fileBytes, isDamaged: false };
    if (header === "unreadable") throw this.#damaged("the disk cannot read it");
    throw this.#damaged("its header is invalid or belongs to another segment");
  }

  async #readHeader() {
    try {
      return await this.#context.handles.read(this.path, async (handle) => {
        const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
        const [count, fileBytes] = await Promise.all([handle.read(bytes, 0), handle.sizeBytes()]);
        return { header: decodeSegmentHeader(bytes.subarray(0, count)), fileBytes };
      });
    } catch (error) {
      if (error instanceof FileSystemError && error.code === "ENOENT") {
        throw this.#damaged("the file is missing");
      }
      if (isUnreadable(error)) return { header: "unreadable", fileBytes: 0 } as const;
      throw error;
    }
  }

  /** Writes frames behind the end. They are no part of the segment before `extend`. */
  async stage(frames: readonly Frame[], caching: Caching): Promise<void> {
    assert(!this.#info.isSealed, () => `append to the sealed segment ${this.path}`);
    const { group, buffers, handles } = this.#context;
    const start = this.#info.sizeBytes;
    this.#isPadded ||= caching === "uncached";
    const method = caching === "uncached" ? "appendUncached" : "write";
    await buffers.lend(frameMemoryBytes(frames), (memory) =>
      handles.write(this.path, (handle) =>
        handle[method](encodeFrames(group, frames, memory), start),
      ),
    );
  }

  /** Adds the staged frames to `info` and the index. */
  extend(frames: readonly Frame[]): void {
    this.#info = infoWith(this.#info, frames, (frame, position, maxTimestampBefore) =>
      this.#index.noteFrame(frame, position, maxTimestampBefore),
    );
  }

  /** Removes the zeros behind an uncached append. No frames may be staged. */
  async trim(): Promise<void> {
    if (!this.#isPadded) return;
    try {
      await this.#context.handles.write(this.path, (file) => file.truncate(this.#info.sizeBytes));
    } catch (error) {
      // A copy-on-write file system needs space for this. Recovery cuts the zeros too.
      if (!isDiskFull(error)) throw error;
    }
    this.#isPadded = false;
  }

  /**
   * Removes the frames at `from` and above from the file and seals the segment; returns the offset
   * at which `from` began. Rejects with STORAGE_DAMAGED when earlier frames are missing.
   * `fileBytes` is the file's real size, which after a crash may differ from `info.sizeBytes`.
   */
  async cut(from: number, fileBytes: number): Promise<number> {
    const info = this.#info;
    assert(
      from > info.baseIndex && from <= info.lastIndex + 1,
      () => `cut ${this.path} at ${from}`,
    );
    if (this.compressed !== undefined) throw this.#damaged("committed frames were truncated");
    const index = await this.index(fileBytes);
    const floor = index.floorByIndex(from - 1);
    // A file that has lost all of its frames has no index row.
    if (floor === undefined) throw this.#damaged(`frame ${from - 1} is missing`);
    let maxTimestampMs = floor.maxTimestampBefore;
    let sizeBytes = 0;
    let nextOffset = -1;
    const endPosition = Math.min(info.sizeBytes, fileBytes);
    await this.#scanner.scan(this.#range(floor.position, endPosition), (frame, position) => {
      maxTimestampMs = Math.max(maxTimestampMs, frameTimestamp(frame));
      if (lastIndexOf(frame) !== from - 1) return true;
      sizeBytes = position + frame.byteLength;
      nextOffset = frame.baseOffset + frame.span;
      return false;
    });
    if (nextOffset < 0) throw this.#damaged(`frame ${from - 1} is missing`);
    await this.#context.handles.write(this.path, (handle) => handle.truncate(sizeBytes));
    this.#index.cut(index, sizeBytes);
    this.salvageIndex = undefined;
    this.#info = {
      ...info,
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
    const { sizeBytes } = this.#info;
    await this.#context.handles.write(this.path, (handle) => handle.truncate(sizeBytes));
    this.#info = { ...this.#info, isSealed: true };
  }

  /** Closes the segment for appends. */
  async seal(): Promise<void> {
    await this.trim();
    this.#info = { ...this.#info, isSealed: true };
    await this.persistIndex();
  }

  /** Notes that compression is not worth trying again. */
  markIncompressible(): void {
    this.#info = { ...this.#info, isIncompressible: true };
  }

  async sync(): Promise<void> {
    await this.#context.handles.sync(this.path);
  }

  /** Appends new rows to the index file. */
  persistIndex(): Promise<void> {
    return this.#index.persist();
  }

  /**
   * Verifies the index file past the page cache, and writes it again if it is missing or damaged.
   * Rejects with STORAGE_DAMAGED when that needs frames which are damaged too. The next build of
   * the piece tables verifies those.
   */
  checkIndexFile(): Promise<void> {
    this.pieces.recheck();
    return this.#index.checkFile();
  }

  /** All rows of the index, which may take megabytes. A look-up needs only `rangesOf` or a scan. */
  index(fileBytes = this.#info.sizeBytes): Promise<SparseIndex> {
    return this.#index.allRows(fileBytes);
  }

  /**
   * The ranges of the file that hold ascending offsets, in order. Offsets in one range share it,
   * and those outside the segment have none. A reader that finds another frame than `firstIndex` at
   * the start of a range should use `scanFrom`, which repairs the index.
   */
  rangesOf(offsets: readonly number[]): Promise<FrameRange[]> {
    return this.#index.rangesOf(offsets);
  }

  /**
   * Visits frames in order from the index row at or below a key. When an index row does not match
   * the frame at its position, the index is built again from the segment.
   */
  async scanFrom(key: SearchKey, reading: Reading, visit: FrameVisitor): Promise<void> {
    if (this.salvageIndex !== undefined) return this.salvageIndex.scanFrom(key, reading, visit);
    const { rebuildCount } = this.#index;
    const start = await this.#startOf(key, reading);
    let isFirst = true;
    try {
      await this.#scanFromRow(start, reading, (frame, position) => {
        isFirst = false;
        return visit(frame, position);
      });
    } catch (error) {
      const isRowSuspect = isFirst && start.row !== undefined && CodedError.is(error);
      if (!isRowSuspect) throw error;
      await this.#index.rebuild(rebuildCount);
      await this.#scanFromRow(await this.#startOf(key, reading), reading, visit);
    }
  }

  async #startOf(key: SearchKey, reading: Reading): Promise<ScanStart> {
    const { blockBytes, fileBytes } = reading;
    const rows = await this.#index.rowsAround(key, fileBytes);
    const row = rows.floor(key);
    const position = row?.position ?? SEGMENT_HEADER_BYTES;
    if (position + blockBytes >= this.#endOf(reading)) return { row, blockBytes };
    // Ends the read between two frames: a frame split by this read would be read again.
    if (reading.isLookup === true && row !== undefined) {
      return { row, blockBytes: rows.lookupBytes(row, this.#info, blockBytes) };
    }
    const end = { by: "position", position: position + blockBytes } as const;
    const rowsAtEnd = await this.#index.rowsAround(end, fileBytes);
    return { row, blockBytes: rowsAtEnd.wholeFrameBytes(position, blockBytes) };
  }

  #endOf({ fileBytes = Infinity }: Reading): number {
    return Math.min(this.#info.sizeBytes, fileBytes);
  }

  async #scanFromRow(
    { row, blockBytes }: ScanStart,
    reading: Reading,
    visit: FrameVisitor,
  ): Promise<void> {
    const position = row?.position ?? SEGMENT_HEADER_BYTES;
    const firstIndex = row?.index ?? this.#info.baseIndex;
    const range = { ...this.#range(position, this.#endOf(reading)), ...reading };
    await this.#scanner.scan({ ...range, blockBytes, firstIndex }, visit);
  }

  /** Closes the files without a sync. */
  close(): void {
    this.#index.close();
    this.pieces.close();
    this.compressed?.close();
    this.#context.handles.forget(this.path);
  }

  /** Closes the files and removes them. */
  async remove(): Promise<void> {
    this.close();
    await removeIfThere(this.#context.fileSystem, this.path, this.freeing);
    await this.#index.removeFile();
    await this.pieces.remove();
  }

  #range(position: number, endPosition: number) {
    const { group } = this.#context;
    return { file: this, group, position, endPosition, blockBytes: SCAN_BLOCK_BYTES };
  }

  #damaged(reason: string, position = 0): CodedError {
    return new CodedError(
      "STORAGE_DAMAGED",
      `${this.path} at byte ${position}: ${reason}; the replica has to be replaced`,
      { details: { file: this.path, position, reason } },
    );
  }
}
