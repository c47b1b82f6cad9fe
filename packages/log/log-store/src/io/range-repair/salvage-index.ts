import { CodedError } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import type { EntryRange } from "../../core/range-repair/entry-range.ts";
import {
  isHole,
  partBytes,
  RunFinder,
  type SegmentPart,
} from "../../core/range-repair/run-finder.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import type { IndexEntry, SearchKey } from "../../core/sparse-index.ts";
import type { CompressedFile } from "../compression/compressed-file.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { isHeaderOf, type SegmentFile } from "../segments/segment-file.ts";
import {
  frameTimestamp,
  type FrameVisitor,
  lacksTime,
  type ScanRange,
  SegmentScanner,
} from "../segments/segment-scan.ts";
import { type Admit, SalvageReader } from "./salvage-reader.ts";
import { scanPastDamage } from "./salvage-scan.ts";

/** Verifying a block occupies the event loop. */
const BLOCK_BYTES = 256 * 1024;

/**
 * Which entries of a segment file are intact, and where they are. While a segment has holes, this
 * takes the place of its index, which may be lost too and cannot be built from the file.
 */
export class SalvageIndex implements SegmentFile {
  readonly path: string;
  readonly compressed: CompressedFile | undefined;
  /** The segment as it was when the scan began. */
  readonly info: SegmentInfo;
  parts: readonly SegmentPart[] = [];
  maxTimestampMs = -1;
  lacksTimes = false;
  /** Whether the file is as it was written. It can be damaged without a hole, as in its header. */
  isIntact = false;
  readonly #context: SegmentContext;

  private constructor(context: SegmentContext, { path, info, compressed }: SegmentFile) {
    this.#context = context;
    this.path = path;
    this.compressed = compressed;
    this.info = info;
  }

  /** Reads a whole file. Rejects with STORAGE_DAMAGED only when nothing of it can be saved. */
  static async take(
    context: SegmentContext,
    file: SegmentFile,
    { termAt, admit }: { readonly termAt: (index: number) => unknown; readonly admit: Admit },
  ): Promise<SalvageIndex> {
    const salvageIndex = new SalvageIndex(context, file);
    const { info } = salvageIndex;
    const reader = new SalvageReader(context, salvageIndex, admit);
    const finder = new RunFinder(info, termAt);
    const isOurs = isHeaderOf(salvageIndex, await reader.readStored(0, SEGMENT_HEADER_BYTES));
    const { group, buffers } = context;
    const range = { position: SEGMENT_HEADER_BYTES, endPosition: info.sizeBytes };
    const scan = { ...range, reader, buffers, group, finder, blockBytes: BLOCK_BYTES };
    await scanPastDamage(scan, (frame, position) => {
      finder.add(frame, position, frameTimestamp(frame));
      salvageIndex.lacksTimes ||= lacksTime(frame);
    });
    salvageIndex.parts = finder.parts();
    salvageIndex.maxTimestampMs = finder.maxTimestampMs;
    const runs = salvageIndex.parts.filter((part) => !isHole(part));
    const intactBytes = runs.reduce((sum, run) => sum + partBytes(run), SEGMENT_HEADER_BYTES);
    const isWhole = runs.length === salvageIndex.parts.length && intactBytes === info.sizeBytes;
    salvageIndex.isIntact = isOurs && isWhole && !reader.hasLostBytes;
    return salvageIndex;
  }

  get holes(): readonly SegmentPart[] {
    return this.parts.filter(isHole);
  }

  /**
   * As `Segment.scanFrom`. A scan that has collected something ends in front of a hole, and any other
   * one rejects there. Readers of records pass the holes that have no records.
   */
  async scanFrom(
    key: SearchKey,
    reading: Pick<ScanRange, "blockBytes" | "kept" | "readerChecks" | "isLookup">,
    visit: FrameVisitor,
  ): Promise<void> {
    const { path } = this;
    const { group } = this.#context;
    let wantsMore = true;
    for (const part of this.parts) {
      if (key.by === "index" && part.toIndex <= key.index) continue;
      if (key.by === "offset" && part.toOffset <= key.offset) continue;
      if (isHole(part)) {
        if (key.by !== "index" && part.fromOffset === part.toOffset) continue;
        throw rangeDamage(path, part);
      }
      const row = part.rows.findLast((each) => isBefore(each, key));
      const start = { position: (row ?? part).position, firstIndex: row?.index ?? part.fromIndex };
      const range = { ...reading, ...start, file: this, group, endPosition: part.endPosition };
      await new SegmentScanner(this.#context).scan(range, (frame, at) => {
        wantsMore = visit(frame, at);
        return wantsMore;
      });
      if (!wantsMore || reading.kept?.isAnswer === true) return;
    }
  }
}

function isBefore(row: IndexEntry, key: SearchKey): boolean {
  if (key.by === "timestamp") return row.maxTimestampBefore < key.timestampMs;
  if (key.by === "position") return row.position <= key.position;
  return key.by === "index" ? row.index <= key.index : row.baseOffset <= key.offset;
}

/** The error of a read that needs entries which are waiting for their repair. */
export function rangeDamage(file: string, hole: EntryRange): CodedError {
  const message = `${describeRange(hole)} damaged in ${file}, and could not be repaired yet`;
  return new CodedError("STORAGE_DAMAGED", message, { details: { file, isRepairable: true } });
}

/** The subject and verb of a sentence about a range: "offsets 7 to 9 are". */
export function describeRange(range: Pick<EntryRange, "fromOffset" | "toOffset">): string {
  const { fromOffset, toOffset } = range;
  if (toOffset === fromOffset) return `an internal entry in front of offset ${fromOffset} is`;
  if (toOffset === fromOffset + 1) return `offset ${fromOffset} is`;
  return `offsets ${fromOffset} to ${toOffset - 1} are`;
}
