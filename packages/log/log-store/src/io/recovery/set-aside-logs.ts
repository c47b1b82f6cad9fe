// Reads the logs that were set aside. Their checkpoints are gone, so all that is known of them is in
// the names and frames of their segments.
import { CodedError, type KeyValueChange } from "@stratalog/base";
import {
  KEPT_SUFFIX,
  parseSegmentFileName,
  parseSetAsideName,
  type SetAsideReplica,
} from "../../core/file-names.ts";
import type { Frame } from "../../core/frame.ts";
import { gapFrom, lastIndexOf } from "../../core/gap-frame.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import {
  encodeFrames,
  frameMemoryBytes,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
} from "../../core/segment-format.ts";
import type { FileSystem } from "../../ports/file-system.ts";
import { OfflineFile } from "../compression/offline-file.ts";
import type { ExtentSink, LogCopy } from "../copies/log-copy.ts";
import { describeRange } from "../range-repair/salvage-index.ts";
import type { LogHole, LogProblem } from "./log-report.ts";
import { markedDescriptor } from "./set-aside.ts";

/** Uncached writes pad a plain file with fewer zeros than this. */
const PADDING_BYTES_MAX = 64 * 1024;
const SYNC_BYTES = 32 * 1024 * 1024;

/** The files of a replica that was set aside. */
export interface SetAsideLog extends SetAsideReplica {
  readonly folder: string;
  /** It is never purged: only an operator deletes it. */
  readonly isKept: boolean;
}

/** Files that only an operator deletes. */
export interface KeptLog extends SetAsideLog {
  /** Undefined if the files do not say which replica they were. */
  readonly descriptor: GroupDescriptor | undefined;
}

/** What a read found. Indexes, terms and offsets are 0 for a log without frames. */
export interface SetAsideContent {
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  /** About what these frames take on the disk, where some may be compressed. */
  readonly storedBytes: number;
  /** Frames that are missing or cannot be read. */
  readonly problems: readonly LogProblem[];
  readonly holes: readonly LogHole[];
}

/** `segment` is undefined if the file's header is damaged. */
type FrameHandler = (
  frames: readonly Frame[],
  segment: SegmentHeader | undefined,
) => Promise<void> | void;

interface SetAsideFile {
  readonly path: string;
  readonly baseIndex: number;
  /** Of the file that is read after this one. */
  readonly nextBaseIndex: number;
}

/** The logs that were set aside in a data directory, the latest first. */
export async function listSetAside(
  fileSystem: FileSystem,
  directory: string,
): Promise<readonly SetAsideLog[]> {
  const groups = `${directory}/groups`;
  const names = (await fileSystem.exists(groups)) ? await fileSystem.list(groups) : [];
  const logs = names.flatMap((name) => {
    const isKept = name.endsWith(KEPT_SUFFIX);
    const replica = parseSetAsideName(isKept ? name.slice(0, -KEPT_SUFFIX.length) : name);
    return replica === undefined ? [] : { ...replica, folder: `${groups}/${name}`, isKept };
  });
  return logs.toSorted((a, b) => b.setAsideMs - a.setAsideMs || a.group - b.group);
}

/** The kept logs of a data directory, the latest first. Its broker may be running. */
export async function listKept(
  fileSystem: FileSystem,
  directory: string,
): Promise<readonly KeptLog[]> {
  const kept: KeptLog[] = [];
  for (const log of await listSetAside(fileSystem, directory)) {
    if (log.isKept)
      kept.push({ ...log, descriptor: await markedDescriptor(fileSystem, log.folder) });
  }
  return kept;
}

/**
 * Passes each readable frame to `take`, in order and once: a compacted segment may lie beside those
 * that it replaced. Changes nothing.
 */
export async function readSetAside(
  fileSystem: FileSystem,
  log: SetAsideLog,
  take: FrameHandler = () => {},
): Promise<SetAsideContent> {
  const reader = new SetAsideReader(take);
  // Names begin with the base index, in a fixed number of digits.
  const files = (await fileSystem.list(log.folder)).toSorted().flatMap((name) => {
    const parsed = parseSegmentFileName(name);
    return parsed?.kind === "seg" ? { ...parsed, path: `${log.folder}/${name}` } : [];
  });
  for (const [at, { path, baseIndex }] of files.entries()) {
    const handle = await fileSystem.open(path, "read");
    try {
      const file = await OfflineFile.open(handle, { path, group: log.group, baseIndex });
      const nextBaseIndex = files[at + 1]?.baseIndex ?? Infinity;
      await reader.readSegment({ path, baseIndex, nextBaseIndex }, file);
    } finally {
      await handle.close();
    }
  }
  return reader;
}

/**
 * Makes the frames of a log that was set aside the log of a new replica, and leaves its files as
 * they are. `stateAt` gives what is stored with a log that lacks its beginning. Rejects with
 * STORAGE_FULL or STORAGE_DAMAGED.
 */
export async function restoreSetAside(
  fileSystem: FileSystem,
  log: SetAsideLog,
  copy: LogCopy,
  stateAt?: (start: { firstIndex: number; firstOffset: number }) => KeyValueChange,
): Promise<void> {
  const { problems, sizeBytes, storedBytes } = await readSetAside(fileSystem, log);
  if (problems.length > 0 || sizeBytes === 0) throw incomplete(log);
  await copy.discard();
  await copy.expect(storedBytes);
  const alongWith: KeyValueChange[] = [];
  let open: { readonly segment: SegmentHeader; readonly sink: ExtentSink } | undefined;
  await readSetAside(fileSystem, log, async (frames, segment) => {
    if (segment === undefined) throw incomplete(log);
    const [first] = frames;
    if (open === undefined && first !== undefined) {
      // The term before a trimmed log is lost. No other replica is left to compare it with.
      const termBefore = first.index === 1 ? 0 : first.term;
      const start = { firstIndex: first.index, firstOffset: first.baseOffset };
      await copy.begin({ ...start, termBefore });
      if (first.index > 1 && stateAt !== undefined) alongWith.push(stateAt(start));
    }
    if (open?.segment !== segment) {
      if (open?.segment.isCompressed === true) await copy.compressNewest();
      const { baseIndex, createdMs } = segment;
      const range = { position: SEGMENT_HEADER_BYTES, endPosition: Number.POSITIVE_INFINITY };
      open = { segment, sink: copy.receive({ baseIndex, createdMs, ...range }) };
    }
    const parts = encodeFrames(log.group, frames, new Uint8Array(frameMemoryBytes(frames)));
    await open.sink(Buffer.concat(parts))(SYNC_BYTES);
  });
  if (open?.segment.isCompressed === true) await copy.compressNewest();
  // The replica applies the whole log again, and so finds its start and its producers.
  await copy.adopt({ logStartOffset: 0, alongWith });
}

function incomplete({ folder }: SetAsideLog): CodedError {
  return new CodedError("STORAGE_DAMAGED", `${folder} is no longer a complete log`);
}

class SetAsideReader implements SetAsideContent {
  lastIndex = 0;
  lastTerm = 0;
  nextOffset = 0;
  sizeBytes = 0;
  storedBytes = 0;
  readonly problems: LogProblem[] = [];
  readonly holes: LogHole[] = [];
  readonly #take: FrameHandler;
  /** Whether the segment with the last frame was read to its end. */
  #isAtEnd = false;

  constructor(take: FrameHandler) {
    this.#take = take;
  }

  async readSegment(name: SetAsideFile, file: OfflineFile): Promise<void> {
    const { path, baseIndex, nextBaseIndex } = name;
    const header = typeof file.header === "object" ? file.header : undefined;
    // A replica may be set aside while a segment is being rewritten. The original is still there.
    const hasOriginal =
      nextBaseIndex === baseIndex || (baseIndex <= this.lastIndex && this.#isAtEnd);
    if (file.header === undefined && !hasOriginal) this.#problem(path, 0, "its header is invalid");
    if (this.lastIndex > 0 && baseIndex > this.lastIndex + 1 && !this.#endsWithHole) {
      this.#problem(path, 0, `no segment holds index ${this.lastIndex + 1}`);
    }
    if (header === undefined && hasOriginal) return;
    if (this.lastIndex === 0 && this.holes.length === 0) this.nextOffset = header?.baseOffset ?? 0;
    const [sizeBefore, lastIndexBefore] = [this.sizeBytes, this.lastIndex];
    let end = SEGMENT_HEADER_BYTES;
    const later = await file.readFrames(async (frames, position) => {
      const [first] = frames;
      const nextIndex = Math.max(baseIndex, this.lastIndex + 1);
      if (first !== undefined && first.index > nextIndex) {
        // The next file has another copy of what is damaged here.
        if (nextBaseIndex <= nextIndex) return;
        const hole = { fromOffset: this.nextOffset, toOffset: first.baseOffset };
        this.#problem(path, end, `${describeRange(hole)} damaged`);
        this.#openHole();
      }
      end = frames.reduce((at, frame) => at + frame.byteLength, position);
      await this.#pass(frames, header);
    });
    const share = file.storedBytes / Math.max(1, file.plainBytes);
    this.storedBytes += Math.ceil((this.sizeBytes - sizeBefore) * share);
    this.#isAtEnd = (await endsAt(file, end)) || (this.#isAtEnd && baseIndex <= lastIndexBefore);
    if (later === undefined && (hasOriginal || this.#isAtEnd)) return;
    const message = later ? "a later release wrote it" : "the frames from here on cannot be read";
    this.#problem(path, end, message);
    this.#openHole();
  }

  get #endsWithHole(): boolean {
    return this.holes.length > 0 && this.holes.at(-1)?.toOffset === undefined;
  }

  /** Only the next intact frame tells where a hole ends. */
  #openHole(): void {
    if (!this.#endsWithHole) this.holes.push({ fromOffset: this.nextOffset, toOffset: undefined });
  }

  async #pass(found: readonly Frame[], segment: SegmentHeader | undefined): Promise<void> {
    const frames = found
      .filter((frame) => lastIndexOf(frame) > this.lastIndex)
      .map((frame) => gapFrom(frame, this.lastIndex + 1));
    const [first, last] = [frames[0], frames.at(-1)];
    if (first === undefined || last === undefined) return;
    if (this.lastIndex > 0 && first.index > this.lastIndex + 1) this.#openHole();
    const hole = this.#endsWithHole ? this.holes.pop() : undefined;
    if (hole !== undefined && first.index > this.lastIndex + 1) {
      this.holes.push({ ...hole, toOffset: first.baseOffset });
    }
    this.lastIndex = lastIndexOf(last);
    this.lastTerm = last.term;
    this.nextOffset = last.baseOffset + last.span;
    for (const frame of frames) this.sizeBytes += frame.byteLength;
    await this.#take(frames, segment);
  }

  #problem(path: string, position: number, message: string): void {
    this.problems.push({ path, position, message });
  }
}

/** Whether a file has no frames after a position. */
async function endsAt(file: OfflineFile, position: number): Promise<boolean> {
  const { blocks, plainBytes } = file;
  if (blocks !== undefined) return blocks.hasEnd && position === plainBytes;
  const restBytes = plainBytes - position;
  if (restBytes < 0 || restBytes > PADDING_BYTES_MAX) return false;
  return (await file.read(position, restBytes)).every((byte) => byte === 0);
}
