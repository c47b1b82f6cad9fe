import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { segmentFileName } from "../../core/file-names.ts";
import type { Frame } from "../../core/frame.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import { decodeIndexFile } from "../../core/index-file.ts";
import { PieceTable, scaledPosition } from "../../core/piece-table.ts";
import {
  type EntryRange,
  rangeOfFrame,
  rangeOfSegment,
} from "../../core/range-repair/entry-range.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { type FileSystem, isUnreadable } from "../../ports/file-system.ts";
import { OfflineFile } from "../compression/offline-file.ts";
import { describeRange } from "../range-repair/salvage-index.ts";
import type { LogHole, LogProblem, SegmentReport } from "./log-report.ts";

/** The intact frames of a segment, with their positions by index, and the holes between them. */
interface FoundFrames {
  readonly positions: Map<number, number>;
  readonly holes: EntryRange[];
}

/** All bytes of a file, opened for reading only. */
export async function readWhole(fileSystem: FileSystem, path: string): Promise<Uint8Array> {
  const handle = await fileSystem.open(path, "read");
  try {
    const bytes = new Uint8Array(await handle.sizeBytes());
    return bytes.subarray(0, await handle.read(bytes, 0));
  } finally {
    await handle.close();
  }
}

/** Verifies the frames of one group's segments against their checkpoints. */
export class SegmentInspector {
  readonly #fileSystem: FileSystem;
  readonly #folder: string;
  readonly #descriptor: GroupDescriptor;
  readonly #problems: LogProblem[];
  readonly #holes: LogHole[];
  readonly #onFrame: (frame: Frame, group: GroupDescriptor) => void;

  constructor(options: {
    readonly fileSystem: FileSystem;
    readonly folder: string;
    readonly descriptor: GroupDescriptor;
    readonly problems: LogProblem[];
    readonly holes: LogHole[];
    readonly onFrame?: (frame: Frame, group: GroupDescriptor) => void;
  }) {
    this.#fileSystem = options.fileSystem;
    this.#folder = options.folder;
    this.#descriptor = options.descriptor;
    this.#problems = options.problems;
    this.#holes = options.holes;
    this.#onFrame = options.onFrame ?? (() => {});
  }

  /** Verifies one segment and its index, up to the frame `keptIndex`. */
  async inspect(info: SegmentInfo, keptIndex: number): Promise<SegmentReport> {
    const path = `${this.#folder}/${segmentFileName(info.baseIndex, "seg", info.generation)}`;
    const { baseIndex, lastIndex, baseOffset, nextOffset, sizeBytes, storedBytes, isSealed } = info;
    const sizes = { sizeBytes, ...(storedBytes !== undefined && { storedBytes }) };
    const report = { path, baseIndex, lastIndex, baseOffset, nextOffset, ...sizes, isSealed };
    if (!(await this.#fileSystem.exists(path))) {
      this.#problem(path, 0, "the file is missing");
      this.#holes.push({ fromOffset: baseOffset, toOffset: nextOffset });
      return { ...report, frames: 0, indexRows: 0 };
    }
    const found: FoundFrames = { positions: new Map(), holes: [] };
    const handle = await this.#fileSystem.open(path, "read");
    try {
      const { group } = this.#descriptor;
      const file = await OfflineFile.open(handle, { path, group, baseIndex, info });
      this.#checkFile(path, file, info);
      await this.#walk({ path, file, info, keptIndex }, found);
    } finally {
      await handle.close();
    }
    for (const { fromOffset, toOffset } of found.holes) this.#holes.push({ fromOffset, toOffset });
    const kept = { ...info, lastIndex: Math.min(lastIndex, keptIndex) };
    const indexRows = await this.#checkIndex(kept, found);
    return { ...report, frames: found.positions.size, indexRows };
  }

  /** Reports the damage that need not cost a frame. */
  #checkFile(path: string, { header, blocks, storedBytes }: OfflineFile, info: SegmentInfo): void {
    if (header === "later") return;
    const { group, replicaEpoch } = this.#descriptor;
    const isOurs = header?.identity === info.identity && header.group === group;
    if (!isOurs || header.replicaEpoch !== replicaEpoch) {
      this.#problem(path, 0, "its header is invalid or belongs to another segment");
    }
    if (storedBytes < (info.storedBytes ?? 0)) {
      const message = `the file ends here, and ${info.storedBytes} bytes were synced`;
      this.#problem(path, storedBytes, message);
    } else if (blocks !== undefined && blocks.state !== "intact") {
      this.#problem(path, 0, "its table of blocks is damaged");
    }
  }

  async #walk(
    segment: {
      readonly path: string;
      readonly file: OfflineFile;
      readonly info: SegmentInfo;
      readonly keptIndex: number;
    },
    { positions, holes }: FoundFrames,
  ): Promise<void> {
    const { path, file, info, keptIndex } = segment;
    const checkPieces = await this.#pieceCheck(info);
    let next = { fromIndex: info.baseIndex, fromOffset: info.baseOffset };
    let nextPosition = SEGMENT_HEADER_BYTES;
    const isCutOff = (): boolean => next.fromIndex > keptIndex && keptIndex < info.lastIndex;
    const reach = (toIndex: number, toOffset: number, position: number, why = "damaged"): void => {
      if (toIndex > next.fromIndex) {
        holes.push({ ...next, toIndex, toOffset });
        this.#problem(path, nextPosition, `${describeRange({ ...next, toOffset })} ${why}`);
      } else if (position !== nextPosition) this.#problem(path, nextPosition, "no frame is here");
    };
    const take = (frames: readonly Frame[], start: number): void => {
      let position = start;
      for (const frame of frames) {
        if (isCutOff()) return;
        reach(frame.index, frame.baseOffset, position);
        const { toIndex, toOffset } = rangeOfFrame(frame);
        next = { fromIndex: toIndex, fromOffset: toOffset };
        nextPosition = position + frame.byteLength;
        if (frame.index > keptIndex && keptIndex < info.lastIndex) return;
        positions.set(frame.index, position);
        checkPieces?.(frame, position);
        this.#onFrame(frame, this.#descriptor);
        position = nextPosition;
      }
    };
    const isLater = (await file.readFrames(take)) === "later";
    if (isCutOff()) return;
    const { toIndex, toOffset } = rangeOfSegment(info);
    const why = isLater ? "from a later release: inspect this file with that release" : "damaged";
    reach(toIndex, toOffset, info.sizeBytes, why);
    if (next.fromIndex > toIndex || (next.fromIndex === toIndex && next.fromOffset !== toOffset)) {
      const ends = `ends at ${next.fromIndex - 1} and offset ${next.fromOffset}`;
      const expected = `the checkpoint has ${info.lastIndex} and ${info.nextOffset}`;
      this.#problem(path, nextPosition, `${ends}, ${expected}`);
    }
  }

  /** Reports a piece table that is intact but wrong. No read uses a missing or damaged one. */
  async #pieceCheck({ baseIndex, generation, identity }: SegmentInfo) {
    const path = `${this.#folder}/${segmentFileName(baseIndex, "pcs", generation)}`;
    const file = await this.#readBeside(path);
    if (file === undefined) return undefined;
    return (frame: Frame, position: number): void => {
      const endPosition = position + frame.byteLength;
      const bytes = file.subarray(scaledPosition(position), scaledPosition(endPosition));
      const stored = PieceTable.decode(identity, endPosition, bytes);
      if (stored === undefined) return;
      if (Buffer.compare(stored.bytes, PieceTable.of(identity, frame, position).bytes) === 0)
        return;
      const message = `the table does not match frame ${frame.index}; delete this file`;
      this.#problem(path, stored.filePosition, message);
    };
  }

  /** The index only speeds up searches, but a wrong one is still reported. */
  async #checkIndex(info: SegmentInfo, { positions, holes }: FoundFrames): Promise<number> {
    const path = `${this.#folder}/${segmentFileName(info.baseIndex, "idx", info.generation)}`;
    const file = await this.#readBeside(path);
    if (file === undefined) return 0;
    const { rows } = decodeIndexFile(info, file);
    for (const [at, row] of rows.entries()) {
      const position = positions.get(row.index);
      if (row.index > info.lastIndex || position === row.position) continue;
      if (holes.some((hole) => hole.fromIndex <= row.index && row.index < hole.toIndex)) continue;
      this.#problem(path, 0, `row ${at} puts frame ${row.index} at byte ${row.position}`);
    }
    return rows.length;
  }

  /** Reads a file that the frames can do without. */
  async #readBeside(path: string): Promise<Uint8Array | undefined> {
    if (!(await this.#fileSystem.exists(path))) return undefined;
    try {
      return await readWhole(this.#fileSystem, path);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      this.#problem(path, 0, "the disk cannot read it; delete this file");
      return undefined;
    }
  }

  #problem(path: string, position: number, message: string): void {
    this.#problems.push({ path, position, message });
  }
}
