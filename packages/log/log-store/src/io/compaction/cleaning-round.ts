import { CodedError, present } from "@stratalog/base";
import { storedBytesOf } from "../../core/checkpoint-format.ts";
import { Arena } from "../../core/compaction/arena.ts";
import { bytesOf } from "../../core/compaction/round-plan.ts";
import { RELATIVE_MAX } from "../../core/roll-policy.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import type { Block, CompactionFilter, FilteredBlock } from "../../ports/compaction-filter.ts";
import type { GroupEntry } from "../groups/group-entry.ts";
import type { Segment } from "../segments/segment.ts";
import { withFile } from "../segments/segment-scan.ts";
import { writeCleanedSegment } from "./cleaned-segment.ts";

/** A cleaned segment is put together in memory, and a later round rewrites it as a whole. */
const CLEANED_BYTES_MAX = 32 * 1024 * 1024;
/** Replaced files are removed by a checkpoint. A round asks for one after this many bytes. */
const REPLACED_BYTES_MAX = 1024 * 1024 * 1024;
/**
 * The share of the disk's reserve that stays free. A segment's first file may reach into the
 * reserve. Its further files must not make the broker refuse producers, so they may do that only
 * while producers are refused anyway: a full disk must get cleaned.
 */
const RESERVE_SHARES = { reaching: 1 / 4, sparing: 5 / 4 };

export interface RoundDependencies {
  readonly entry: GroupEntry;
  /** Consecutive sealed segments, oldest first. */
  readonly sources: readonly Segment[];
  readonly filter: CompactionFilter;
  readonly pace: CleaningPace;
  readonly mergeSpanMs: number;
  readonly diskReserveBytes: number;
  /** Whether producers are refused for lack of space. */
  isDiskFull(): boolean;
  checkpoint(): Promise<void>;
  onRemoved(sizeBytes: number): void;
}

/** Consecutive segments and what stays of them. All lists have the newest first. */
interface Replacement {
  readonly sources: Segment[];
  /** When the newest source got its last frame. */
  readonly closedMs: number;
  readonly written: Segment[];
  /** What stays and is not written yet. */
  blocks: FilteredBlock[];
  blockBytes: number;
  /** Holds the bytes of `blocks`. */
  readonly arena: Arena;
  isChanged: boolean;
  hasNoRoom: boolean;
}

/**
 * Filters segments from the newest to the oldest, and replaces them by what stays: large ones are
 * split, small neighbours merged, and unchanged ones left alone. The log is valid after each
 * replacement, so a round may end anywhere.
 */
export class CleaningRound {
  readonly #deps: RoundDependencies;
  readonly #totalBytes: number;
  readonly #targetBytes: number;
  readonly #generation: number;
  /** Written segments that are not part of the log. */
  readonly #strays = new Set<Segment>();
  #readBytes = 0;
  #replacedBytes = 0;
  #hasSkipped = false;

  constructor(deps: RoundDependencies) {
    const { context, nextGeneration } = deps.entry.segments;
    this.#deps = deps;
    this.#totalBytes = bytesOf(deps.sources.map(({ info }) => info));
    this.#targetBytes = Math.min(CLEANED_BYTES_MAX, context.limits.segmentBytes);
    this.#generation = nextGeneration;
  }

  /** The share of its segments that the round has read. */
  get progress(): number {
    return this.#readBytes / Math.max(1, this.#totalBytes);
  }

  /**
   * Resolves with false when retention or a reset took a segment that had to be replaced together
   * with others. Segments without room are skipped, because older ones may free some. The round
   * then rejects with STORAGE_FULL at its end.
   */
  async run(): Promise<boolean> {
    try {
      const isComplete = await this.#replaceAll();
      if (!this.#hasSkipped) return isComplete;
      throw new CodedError("STORAGE_FULL", "no room for a compacted segment; free some space");
    } finally {
      for (const segment of this.#strays) await segment.remove();
    }
  }

  async #replaceAll(): Promise<boolean> {
    const arenas = [new Arena(ArrayBuffer), new Arena(ArrayBuffer)] as const;
    let newer: Replacement | undefined;
    for (const source of this.#deps.sources.toReversed()) {
      const older = await this.#filterSegment(source, arenas[newer?.arena === arenas[0] ? 1 : 0]);
      if (older === undefined) break;
      if (newer !== undefined && this.#canMerge(newer, older)) {
        newer.sources.push(source);
        for (const block of older.blocks) addBlock(newer, block);
        continue;
      }
      if (newer !== undefined && !(await this.#replace(newer))) return false;
      newer = older;
    }
    if (newer !== undefined && !(await this.#replace(newer))) return false;
    // A reset takes all segments, and a crash may still undo it.
    return !this.#deps.sources.slice(-1).some((source) => this.#isGone(source));
  }

  /** Undefined when the segment has left the log, and all older ones with it. */
  async #filterSegment(source: Segment, arena: Arena): Promise<Replacement | undefined> {
    arena.clear();
    const { segments } = this.#deps.entry;
    const next = segments.list[segments.list.indexOf(source) + 1];
    const replacement: Replacement = {
      sources: [source],
      closedMs: next?.info.createdMs ?? segments.context.clock.wallMs(),
      written: [],
      blocks: [],
      blockBytes: 0,
      arena,
      isChanged: false,
      hasNoRoom: false,
    };
    try {
      for await (const block of this.#filterBlocks(source)) {
        const { blockBytes, closedMs } = replacement;
        const isFull = blockBytes > 0 && blockBytes + block.bytes.length > this.#targetBytes;
        // Retention counts the age of a segment from the creation of the next one.
        if (isFull) {
          await this.#write(replacement, closedMs);
          arena.clear();
        }
        addBlock(replacement, block);
      }
    } catch (error) {
      if (!this.#isGone(source)) throw withFile(error, source);
    }
    return this.#isGone(source) ? undefined : replacement;
  }

  /** What stays of a segment, its last block first. Rejects with STORAGE_DAMAGED. */
  async *#filterBlocks(segment: Segment): AsyncGenerator<FilteredBlock, void, void> {
    const { filter, pace } = this.#deps;
    const index = await segment.index();
    const table = await segment.compressed?.table();
    const { path } = segment;
    let endIndex = segment.info.lastIndex + 1;
    for (let position = segment.info.sizeBytes; position > SEGMENT_HEADER_BYTES;) {
      const { blockBytes, stepBytes } = pace.sizes();
      const blocks: Block[] = [];
      let sizeBytes = 0;
      while (sizeBytes < stepBytes && position > SEGMENT_HEADER_BYTES) {
        const endPosition = position;
        // Frames cannot be read backwards, so a block begins at a row of the index.
        position = index.floorByPosition(position - blockBytes)?.position ?? SEGMENT_HEADER_BYTES;
        const rows = table && { table: table.slice(table.blocksAt(position, endPosition)) };
        blocks.push({ path, position, endPosition, ...rows });
        sizeBytes += endPosition - position;
      }
      await pace.admit(sizeBytes);
      for (const block of await filter.apply(blocks)) {
        if (block.lastIndex + 1 !== endIndex) throw misplaced(path, endIndex - 1);
        endIndex = present(block.intervals[0], "interval").index;
        yield block;
      }
      this.#readBytes += sizeBytes;
    }
    if (endIndex !== segment.info.baseIndex) throw misplaced(path, segment.info.baseIndex);
  }

  #isGone({ info }: Segment): boolean {
    return info.baseIndex < this.#deps.entry.state.shape.firstIndex;
  }

  #canMerge(newer: Replacement, older: Replacement): boolean {
    const first = present(older.sources[0], "source").info;
    const last = present(newer.sources[0], "source").info;
    // Retention never removes the last segment of a log.
    const endsLog = newer.sources[0] === this.#deps.entry.segments.list.at(-1);
    if (endsLog && Number.isFinite(this.#deps.mergeSpanMs)) return false;
    return (
      [newer, older].every(({ written, hasNoRoom }) => written.length === 0 && !hasNoRoom) &&
      newer.blockBytes + older.blockBytes <= this.#targetBytes &&
      newer.closedMs - first.createdMs <= this.#deps.mergeSpanMs &&
      Math.max(last.lastIndex - first.baseIndex, last.nextOffset - first.baseOffset) <= RELATIVE_MAX
    );
  }

  async #replace(replacement: Replacement): Promise<boolean> {
    const { written, blocks, isChanged } = replacement;
    const sources = replacement.sources.toReversed();
    const isOneFile = sources.length === 1 && written.length === 0;
    if (isOneFile && !isChanged) return true;
    await this.#write(replacement, present(sources[0], "source").info.createdMs);
    if (replacement.hasNoRoom) {
      this.#hasSkipped ||= isChanged;
      return true;
    }
    const { writer, state, segments } = this.#deps.entry;
    const cleaned = written.toReversed();
    const isReplaced = await writer.rewrite(() => {
      if (this.#deps.entry.isDropped || sources.some((each) => this.#isGone(each))) return [];
      segments.replace(sources, cleaned);
      for (const segment of cleaned) this.#strays.delete(segment);
      state.rewritten(present(sources.at(-1), "source").info.lastIndex);
      this.#count(Math.max(0, sizeOf(sources) - sizeOf(cleaned)), blocks.at(-1));
      return sources;
    });
    this.#replacedBytes += storedSizeOf(sources);
    if (this.#replacedBytes >= REPLACED_BYTES_MAX) await this.#removeReplaced();
    return isReplaced;
  }

  #count(gainBytes: number, oldest: FilteredBlock | undefined): void {
    const { state } = this.#deps.entry;
    const { removedBytes, tombstonesRemovedBelow } = state.cleaning;
    state.cleaning = {
      ...state.cleaning,
      removedBytes: removedBytes + gainBytes,
      tombstonesRemovedBelow: Math.max(tombstonesRemovedBelow, oldest?.tombstonesRemovedBelow ?? 0),
    };
    this.#deps.onRemoved(gainBytes);
  }

  /** Writes the blocks of a replacement as one segment, or gives the replacement up. */
  async #write(replacement: Replacement, createdMs: number): Promise<void> {
    const { entry, pace } = this.#deps;
    const { blocks, blockBytes, written, sources } = replacement;
    replacement.blocks = [];
    replacement.blockBytes = 0;
    if (replacement.hasNoRoom) return;
    const mayReach = written.length === 0 || this.#deps.isDiskFull();
    const share = RESERVE_SHARES[mayReach ? "reaching" : "sparing"];
    // In plain form, the rewritten segments of a compressed log might not fit on the disk.
    const isCompressed = sources.some(({ compressed }) => compressed !== undefined);
    const fileBytes = (blockBytes * storedSizeOf(sources)) / sizeOf(sources);
    try {
      if (await this.#makeRoom(fileBytes + share * this.#deps.diskReserveBytes)) {
        const { context } = entry.segments;
        const options = { generation: this.#generation, createdMs, isCompressed, pace };
        const segment = await writeCleanedSegment(context, blocks.toReversed(), options);
        this.#strays.add(segment);
        written.push(segment);
        return;
      }
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
    replacement.hasNoRoom = true;
    for (const segment of written) await segment.remove();
  }

  async #makeRoom(sizeBytes: number): Promise<boolean> {
    const { fileSystem, directory } = this.#deps.entry.segments.context;
    const { freeBytes } = await fileSystem.space(directory);
    if (freeBytes >= sizeBytes) return true;
    if (this.#replacedBytes === 0) return false;
    await this.#removeReplaced();
    return this.#makeRoom(sizeBytes);
  }

  #removeReplaced(): Promise<void> {
    this.#replacedBytes = 0;
    return this.#deps.checkpoint();
  }
}

/** A block that the disk wrote to the wrong address can hold frames whose checksums are right. */
function misplaced(path: string, index: number): CodedError {
  return new CodedError("STORAGE_DAMAGED", `${path} has another frame in the place of ${index}`);
}

function addBlock(replacement: Replacement, block: FilteredBlock): void {
  replacement.isChanged ||= block.isChanged;
  const bytes = replacement.arena.take(block.bytes.length);
  bytes.set(block.bytes);
  replacement.blocks.push({ ...block, bytes });
  replacement.blockBytes += block.bytes.length;
}

function sizeOf(segments: readonly Segment[]): number {
  return bytesOf(segments.map(({ info }) => info));
}

function storedSizeOf(segments: readonly Segment[]): number {
  return segments.reduce((sum, { info }) => sum + storedBytesOf(info), 0);
}
