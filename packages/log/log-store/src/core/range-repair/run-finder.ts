import type { Frame } from "../frame.ts";
import { lastIndexOf } from "../gap-frame.ts";
import { SEGMENT_HEADER_BYTES } from "../segment-format.ts";
import type { IndexEntry } from "../sparse-index.ts";
import {
  byIndex,
  type EntryRange,
  isWithin,
  precedes,
  rangeOfFrame,
  rangeOfSegment,
  rangesBetween,
  type SegmentBounds,
} from "./entry-range.ts";

/** A damaged segment is read for a short time only, so few rows are enough. */
const ROW_INTERVAL_BYTES = 64 * 1024;

/** Entries of a segment, and the bytes [position, endPosition) of its file where they belong. */
export interface SegmentPart extends EntryRange {
  readonly position: number;
  readonly endPosition: number;
  /** Where scans of an intact run can begin, its first frame included. A hole has none. */
  readonly rows: readonly IndexEntry[];
}

type OpenRun = { -readonly [Key in keyof SegmentPart]: SegmentPart[Key] } & { rows: IndexEntry[] };

/** Whether the entries of a part are missing. */
export function isHole(part: SegmentPart): boolean {
  return part.rows.length === 0;
}

/**
 * Sorts the frames whose checksums are right into runs of consecutive entries. A right checksum
 * does not prove that a frame is in its place: the disk may have written a block to the wrong
 * address, and a record may contain the bytes of a frame.
 */
export class RunFinder {
  /** The largest timestamp of all frames that were taken. */
  maxTimestampMs = -1;
  readonly #info: SegmentBounds;
  readonly #termAt: (index: number) => unknown;
  readonly #runs: OpenRun[] = [];
  /** The end of the unbroken chain of frame headers from the beginning of the file. */
  #next: { readonly index: number; readonly position: number };

  constructor(info: SegmentBounds, termAt: (index: number) => unknown) {
    this.#info = info;
    this.#termAt = termAt;
    this.#next = { index: info.baseIndex, position: SEGMENT_HEADER_BYTES };
  }

  /** Takes the frames in the order of the file. */
  add(frame: Frame, position: number, timestampMs: number): void {
    const { index, baseOffset } = frame;
    let run = this.#runs.at(-1);
    if (run?.endPosition !== position || run.toIndex !== index || run.toOffset !== baseOffset) {
      if (!this.#mayBegin(frame, position)) return;
      run = { ...rangeOfFrame(frame), position, endPosition: position, rows: [] };
      this.#runs.push(run);
    }
    if (position >= (run.rows.at(-1)?.position ?? -Infinity) + ROW_INTERVAL_BYTES) {
      run.rows.push({ index, baseOffset, position, maxTimestampBefore: this.maxTimestampMs });
    }
    run.toIndex = lastIndexOf(frame) + 1;
    run.toOffset = baseOffset + frame.span;
    run.endPosition = position + frame.byteLength;
    if (this.#isNext(index, position))
      this.#next = { index: run.toIndex, position: run.endPosition };
    this.maxTimestampMs = Math.max(this.maxTimestampMs, timestampMs);
  }

  /**
   * Takes the header of a frame whose payload is damaged. Returns whether the frame is known to
   * belong there, so that its length can be trusted.
   */
  skip(index: number, position: number, sizeBytes: number): boolean {
    if (!this.#isNext(index, position)) return false;
    this.#next = { index: index + 1, position: position + sizeBytes };
    return true;
  }

  #isNext(index: number, position: number): boolean {
    return index === this.#next.index && position === this.#next.position;
  }

  #mayBegin(frame: Frame, position: number): boolean {
    // The expected entry was in the bytes that were skipped, so this is something inside of it.
    if (frame.index === this.#next.index && position !== this.#next.position) return false;
    // The first segment of a log may begin below the entries whose terms are known.
    const term = this.#termAt(frame.index);
    return typeof term !== "number" || term === frame.term;
  }

  /** Whether a run is part of the chain of headers, or ends the file with the right entry. */
  #isAnchored(run: SegmentPart): boolean {
    const { lastIndex, sizeBytes } = this.#info;
    if (run.endPosition <= this.#next.position) return true;
    return run.endPosition === sizeBytes && run.toIndex === lastIndex + 1;
  }

  /** All entries of the segment in order: intact runs, and the holes between them. */
  parts(): readonly SegmentPart[] {
    const whole = rangeOfSegment(this.#info);
    const runs: SegmentPart[] = [];
    // Of two runs that contradict each other, the anchored or else the larger one is in its place.
    const weight = (run: SegmentPart): number =>
      partBytes(run) + (this.#isAnchored(run) ? this.#info.sizeBytes : 0);
    for (const run of this.#runs.toSorted((a, b) => weight(b) - weight(a))) {
      const agrees = (other: SegmentPart): boolean =>
        other.position < run.position ? precedes(other, run) : precedes(run, other);
      if (isWithin(run, whole) && runs.every(agrees)) runs.push(run);
    }
    runs.sort(byIndex);
    const holes = rangesBetween(whole, runs).map((hole) => {
      const before = runs.find(({ toIndex }) => toIndex === hole.fromIndex);
      const after = runs.find(({ fromIndex }) => fromIndex === hole.toIndex);
      const position = before?.endPosition ?? SEGMENT_HEADER_BYTES;
      return { ...hole, position, endPosition: after?.position ?? this.#info.sizeBytes, rows: [] };
    });
    return [...runs, ...holes].sort(byIndex);
  }
}

export function partBytes({ position, endPosition }: SegmentPart): number {
  return endPosition - position;
}
