import { ByteReader, ByteWriter } from "@stratalog/base";
import { readUint32, writeInt32 } from "@stratalog/record-batch";
import { type Frame, LogFrame } from "./frame.ts";

// A gap frame stands for consecutive entries of one term that compaction has removed: batches, and
// the commands that ended transactions. Its header has the index and base offset of the first
// entry, and the span of all together. That is 0 for commands alone.
//
// The payload of a single entry is empty. Otherwise it is the number of entries (u32), then runs of
// entries with equal spans, in unsigned varints: 2 × span for one entry, 2 × span + 1 and a count
// for several. The spans are kept because the log of another replica may end at any of the entries.
const COUNT_BYTES = 4;
const NO_PAYLOAD = new Uint8Array(0);
/** Bounds the work of finding one entry in a gap. */
const RUNS_MAX = 4_096;
/** The most offsets that one gap stands for. */
export const GAP_SPAN_MAX = 0x7fff_ffff;

/** `count` consecutive entries that take `span` offsets each. */
interface Run {
  readonly span: number;
  count: number;
}

type Place = Pick<Frame, "term" | "index" | "baseOffset">;

/**
 * Index of the last entry that a frame stands for. Only a gap in a segment stands for more than
 * one, so the header of a frame in the WAL is enough.
 */
export function lastIndexOf(frame: Pick<Frame, "kind" | "index"> & Partial<Frame>): number {
  const { kind, index, payload = NO_PAYLOAD } = frame;
  return kind === "gap" && payload.length > 0 ? index + readUint32(payload, 0) - 1 : index;
}

/** The entries of a frame from an index on, one frame each, as Raft needs them. */
export function* entriesOf(frame: Frame, fromIndex: number): Generator<Frame, void, void> {
  if (lastIndexOf(frame) === frame.index) {
    if (frame.index >= fromIndex) yield frame;
    return;
  }
  const { place, runs } = runsFrom(frame, fromIndex);
  const { term } = frame;
  let { index, baseOffset } = place;
  for (const { span, count } of runs) {
    for (const end = index + count; index < end; index++, baseOffset += span) {
      yield new LogFrame({ kind: "gap", term, index, baseOffset, span, payload: NO_PAYLOAD });
    }
  }
}

/** The rest of a gap from an index inside it. Any other frame is returned as it is. */
export function gapFrom(frame: Frame, index: number): Frame {
  if (index <= frame.index || index > lastIndexOf(frame)) return frame;
  const { place, runs } = runsFrom(frame, index);
  return createGap(place, runs);
}

/** Gaps that stand for consecutive frames, which may be gaps themselves. */
export function gapsFor(frames: readonly Frame[]): readonly Frame[] {
  const gaps: { readonly place: Place; readonly runs: Run[] }[] = [];
  for (const frame of frames) {
    const runs = runsOf(frame);
    const gap = gaps.at(-1);
    const fits =
      gap?.place.term === frame.term &&
      gap.runs.length + runs.length <= RUNS_MAX &&
      frame.baseOffset + frame.span - gap.place.baseOffset <= GAP_SPAN_MAX;
    if (!fits) gaps.push({ place: frame, runs });
    else for (const run of runs) addRun(gap.runs, run);
  }
  return gaps.map(({ place, runs }) => createGap(place, runs));
}

function addRun(runs: Run[], run: Run): void {
  const last = runs.at(-1);
  if (last?.span === run.span) last.count += run.count;
  else runs.push(run);
}

function runsFrom(frame: Frame, fromIndex: number): { place: Place; runs: readonly Run[] } {
  let { index, baseOffset } = frame;
  const runs: Run[] = [];
  for (const { span, count } of runsOf(frame)) {
    const skipped = Math.min(count, Math.max(0, fromIndex - index));
    index += skipped;
    baseOffset += skipped * span;
    if (skipped < count) runs.push({ span, count: count - skipped });
  }
  return { place: { term: frame.term, index, baseOffset }, runs };
}

function runsOf({ kind, span, payload }: Frame): Run[] {
  if (kind !== "gap" || payload.length === 0) return [{ span, count: 1 }];
  const reader = new ByteReader(payload, COUNT_BYTES);
  const runs: Run[] = [];
  while (reader.remaining > 0) {
    const head = reader.varint();
    runs.push({ span: head >>> 1, count: head % 2 === 1 ? reader.varint() : 1 });
  }
  return runs;
}

function createGap({ term, index, baseOffset }: Place, runs: readonly Run[]): Frame {
  const writer = new ByteWriter(2 * runs.length);
  let entryCount = 0;
  let span = 0;
  for (const run of runs) {
    writer.varint(2 * run.span + Number(run.count > 1));
    if (run.count > 1) writer.varint(run.count);
    entryCount += run.count;
    span += run.count * run.span;
  }
  let payload = NO_PAYLOAD;
  if (entryCount > 1) {
    payload = new Uint8Array(COUNT_BYTES + writer.length);
    writeInt32(payload, 0, entryCount);
    payload.set(writer.finish(), COUNT_BYTES);
  }
  return new LogFrame({ kind: "gap", term, index, baseOffset, span, payload });
}
