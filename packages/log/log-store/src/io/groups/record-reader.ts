import { assert, CodedError } from "@stratalog/base";
import { compressionTypeOf, type PickedRecord, pickRecords } from "@stratalog/record-batch";
import type { Frame } from "../../core/frame.ts";
import type { GroupState } from "../../core/group-state.ts";
import { joinIntervals, type PlannedScan } from "../../core/record-plan.ts";
import { hasRecords } from "../../core/frame-cursor.ts";
import type { GroupReader } from "./group-reader.ts";
import { readPieces } from "../pieces/read-pieces.ts";
import type { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { SegmentScanner } from "../segments/segment-scan.ts";
import type { SegmentSet } from "../segments/segment-set.ts";

/** A read of the records at some offsets. */
export interface RecordRequest {
  /** Offsets of committed records, ascending or descending. */
  readonly offsets: readonly number[];
  /** No further batch is taken once the records have this size. */
  readonly maxBytes: number;
  /** Decompresses a batch. If the result is still compressed, its records are left out. */
  readonly inflate: (batch: Uint8Array) => Promise<Uint8Array>;
  /** Ends the read early, but not before its first batch. */
  readonly isOver?: (() => boolean) | undefined;
}

/** The records at the first `count` offsets, except those that were deleted or compacted away. */
export interface RecordRead {
  /** In the order of the request. */
  readonly records: readonly PickedRecord[];
  readonly sizeBytes: number;
  /** At least 1, if there are offsets. One read does a limited amount of work. */
  readonly count: number;
}

/** What one frame has for the ascending `offsets` that it covers. */
interface Found {
  readonly offsets: readonly number[];
  readonly records: readonly PickedRecord[];
  /** A copy of a compressed batch, which takes the place of `records`. */
  readonly compressed?: Uint8Array;
}

/** Reads some neighbouring offsets, and returns them frame by frame in ascending order. */
type Step = () => readonly Found[] | Promise<readonly Found[]>;

/** One read looks this many offsets up. It also takes later ones that need no further bytes. */
const PLANNED_OFFSETS_MAX = 128;
/** So few reads of the disk all start at once. */
const SHORT_STEPS_MAX = 16;
/** A longer plan has this many under way, so that a short one does not queue behind it. */
const LONG_STEPS_AHEAD = 4;
/** Offsets that are this close are probably in the same page of an index. */
const NEAR_OFFSETS = 1_000;
const LOOKUP_BLOCK_BYTES = 8 * 1024;

/**
 * Reads single records all over a log. It finds the places of many offsets first, so that
 * neighbours share a read of the disk and the waits for the others overlap.
 */
export class RecordReader {
  readonly #state: GroupState;
  readonly #segments: SegmentSet;
  readonly #context: SegmentContext;
  readonly #reader: GroupReader;

  constructor(
    deps: {
      readonly state: GroupState;
      readonly segments: SegmentSet;
      readonly context: SegmentContext;
    },
    reader: GroupReader,
  ) {
    this.#state = deps.state;
    this.#segments = deps.segments;
    this.#context = deps.context;
    this.#reader = reader;
  }

  read(request: RecordRequest): Promise<RecordRead> {
    return this.#reader.untilSteady(async () => gather(await this.#plan(request.offsets), request));
  }

  /** Plans the first offsets, as far as they are all on the disk, or none of them is. */
  async #plan(offsets: readonly number[]): Promise<readonly Step[]> {
    const kept = offsets.filter((offset) => !this.#isDeleted(offset));
    const searches: { readonly segment: Segment; readonly offsets: number[] }[] = [];
    // One search reads the pages of an index in turn, so a short read makes one for each page.
    const distanceMax = offsets.length <= SHORT_STEPS_MAX ? NEAR_OFFSETS : Infinity;
    for (const offset of offsets.slice(0, PLANNED_OFFSETS_MAX)) {
      const last = searches.at(-1);
      const segment = this.#segmentOf(offset, last?.segment);
      if (segment === undefined) break;
      if (segment.salvageIndex !== undefined) {
        // The index of a segment with holes may be lost, and could not be built again.
        if (last !== undefined) break;
        return [async () => [await searchFirst(segment, kept)]];
      }
      const isNear = Math.abs(offset - (last?.offsets[0] ?? 0)) <= distanceMax;
      if (segment === last?.segment && isNear) last.offsets.push(offset);
      else searches.push({ segment, offsets: [offset] });
    }
    if (searches.length === 0) return this.#planInMemory(offsets);
    const isBackwards = isDescending(offsets);
    const found = searches.map(async ({ segment, offsets: own }) => {
      const ranges = await segment.rangesOf(isBackwards ? own.toReversed() : own);
      return (isBackwards ? ranges.toReversed() : ranges).map((range) => ({ segment, ...range }));
    });
    const reads = joinIntervals(kept, (await Promise.all(found)).flat());
    return reads.map(
      (read) => () => (read.isLarge ? this.#readLarge(read) : this.#readPlanned(read)),
    );
  }

  #planInMemory(offsets: readonly number[]): readonly Step[] {
    const steps: Step[] = [];
    for (let at = 0; at < offsets.length && steps.length < PLANNED_OFFSETS_MAX;) {
      const first = at++;
      const offset = offsets[first] as number;
      const frame = this.#frameInMemory(offset);
      if (frame === undefined && this.#segmentOf(offset, undefined) !== undefined) break;
      while (frame !== undefined && covers(frame, offsets[at])) at++;
      const own = offsets.slice(first, at).toSorted((a, b) => a - b);
      steps.push(() => [foundIn(frame, own)]);
    }
    return steps;
  }

  #isDeleted(offset: number): boolean {
    return offset < Math.max(this.#state.logStartOffset, this.#state.shape.firstOffset);
  }

  #frameInMemory(offset: number): Frame | undefined {
    const { tail } = this.#state;
    const index = this.#isDeleted(offset) ? undefined : tail.indexOfOffset(offset);
    return index === undefined ? undefined : tail.at(index);
  }

  /** Undefined for an offset that is deleted or in memory. Trying `likely` first saves a search. */
  #segmentOf(offset: number, likely: Segment | undefined): Segment | undefined {
    if (this.#isDeleted(offset) || this.#frameInMemory(offset) !== undefined) return undefined;
    const { baseOffset = Infinity, nextOffset = 0 } = likely?.info ?? {};
    if (baseOffset <= offset && offset < nextOffset) return likely;
    const segment = this.#segments.segmentOfOffset(offset);
    return (segment?.info.baseOffset ?? Infinity) <= offset ? segment : undefined;
  }

  /** Reads only the needed pieces of the batch that ends a large interval, if it has a table. */
  async #readLarge(read: PlannedScan<Segment>): Promise<readonly Found[]> {
    const file = read.segment;
    const table = await file.pieces.tableOf(read);
    const offsets = read.offsets.filter((offset) => offset >= (table?.base.baseOffset ?? 0));
    const records = table && (await readPieces(this.#context, { file, table }, offsets));
    if (records === undefined) return this.#readPlanned(read);
    const earlier = read.offsets.slice(0, -offsets.length);
    const found = earlier.length > 0 ? await this.#readPlanned({ ...read, offsets: earlier }) : [];
    return [...found, { offsets, records }];
  }

  async #readPlanned(read: PlannedScan<Segment>): Promise<readonly Found[]> {
    const { segment, position, endPosition, blockBytes, offsets } = read;
    const found: Found[] = [];
    let count = 0;
    const visit = (frame: Frame): boolean => {
      const first = count;
      while (covers(frame, offsets[count])) count++;
      if (count > first) found.push(foundIn(frame, offsets.slice(first, count)));
      return frame.baseOffset <= (offsets[count] ?? -1);
    };
    const { group } = this.#context;
    const range = { file: segment, group, position, endPosition, blockBytes, isLookup: true };
    await new SegmentScanner(this.#context).scan(range, visit).catch((error: unknown) => {
      if (!CodedError.is(error) || error.code !== "STORAGE_DAMAGED") throw error;
    });
    // The index may be wrong, or the damage may be in a frame between the wanted ones.
    while (count < offsets.length) {
      const next = await searchFirst(segment, offsets.slice(count));
      found.push(next);
      count += next.offsets.length;
    }
    return found;
  }
}

/** Reads the frame of the first offset by the segment's own search, which rebuilds a wrong index. */
async function searchFirst(segment: Segment, offsets: readonly number[]): Promise<Found> {
  const offset = offsets[0] as number;
  let found = foundIn(undefined, [offset]);
  const reading = { blockBytes: LOOKUP_BLOCK_BYTES, isLookup: true };
  await segment.scanFrom({ by: "offset", offset }, reading, (frame) => {
    if (!covers(frame, offset)) return frame.baseOffset <= offset;
    const own = offsets.filter((one) => covers(frame, one));
    found = foundIn(frame, isDescending(own) ? own.toReversed() : own);
    return false;
  });
  return found;
}

/** Runs the steps, some of them in advance, until the request's limits are reached. */
async function gather(steps: readonly Step[], request: RecordRequest): Promise<RecordRead> {
  const { offsets, maxBytes, inflate, isOver } = request;
  const inOrder = <T>(items: readonly T[]) => (isDescending(offsets) ? items.toReversed() : items);
  const aheadCount = steps.length <= SHORT_STEPS_MAX ? steps.length : LONG_STEPS_AHEAD;
  assert(steps.length > 0 || offsets.length === 0, "a plan covers its first offset");
  const started: ReturnType<Step>[] = [];
  const read = { records: [] as PickedRecord[], sizeBytes: 0, count: 0 };
  for (let at = 0; at < steps.length; at++) {
    for (const step of steps.slice(started.length, at + aheadCount)) {
      const result = step();
      started.push(result);
      if (!(result instanceof Promise)) break;
      // A failure is reported only when its records are needed.
      result.catch(() => {});
    }
    for (const found of inOrder(await (started[at] as ReturnType<Step>))) {
      const { compressed } = found;
      const records = compressed ? pick(await inflate(compressed), found.offsets) : found.records;
      for (const record of inOrder(records)) {
        read.records.push(record);
        read.sizeBytes += record.bytes.length;
      }
      read.count += found.offsets.length;
      if (read.sizeBytes >= maxBytes || (compressed && isOver?.() === true)) return read;
    }
    if (read.count < offsets.length && isOver?.() === true) break;
  }
  return read;
}

function isDescending([first = 0, second = Infinity]: readonly number[]): boolean {
  return first > second;
}

function covers({ baseOffset, span }: Frame, offset: number | undefined): boolean {
  return offset !== undefined && baseOffset <= offset && offset < baseOffset + span;
}

/** Copies what is needed, because a scan uses a frame's memory again. */
function foundIn(frame: Frame | undefined, offsets: readonly number[]): Found {
  if (frame === undefined || !hasRecords(frame)) return { offsets, records: [] };
  const { payload } = frame;
  if (compressionTypeOf(payload, 0) === "none") return { offsets, records: pick(payload, offsets) };
  return { offsets, records: [], compressed: new Uint8Array(payload) };
}

function pick(batch: Uint8Array, offsets: readonly number[]): readonly PickedRecord[] {
  return pickRecords(batch, offsets, (bytes) => Buffer.from(bytes));
}
