import { baseOffsetOf, endOffsetOf, leaderEpochOf } from "@stratalog/record-batch";
import { type Frame, LogFrame } from "../frame.ts";
import { GAP_SPAN_MAX } from "../gap-frame.ts";
import type { TermRun } from "../term-runs.ts";
import type { EntryRange } from "./entry-range.ts";

const NO_PAYLOAD = new Uint8Array(0);

type Content = Pick<Frame, "kind" | "baseOffset" | "span" | "payload">;

/**
 * The frames of a range from all batches that readers get in it, as an archive has them. Offsets
 * without a batch become gaps, and the indexes that are left over become lost entries. Undefined if
 * the batches do not fit the range or the terms of the log.
 */
export function framesOfBatches(
  range: EntryRange,
  batches: readonly Uint8Array[],
  runs: readonly TermRun[],
): Frame[] | undefined {
  const frames: Frame[] = [];
  let batchCount = 0;
  for (const { term, ...part } of partsByTerm(range, runs)) {
    const own = batches.filter((batch) => leaderEpochOf(batch, 0) === term);
    const contents = contentsOf(part, own);
    if (contents === undefined) return undefined;
    const recordsIndex = part.toIndex - contents.length;
    if (recordsIndex < part.fromIndex) return undefined;
    // The batches may get other indexes than they had. The lost entries come first, so that a
    // follower stops before it takes such a batch.
    const lost = { kind: "lost", term, baseOffset: part.fromOffset, span: 0 } as const;
    for (let index = part.fromIndex; index < recordsIndex; index++) {
      frames.push(new LogFrame({ ...lost, index, payload: NO_PAYLOAD }));
    }
    for (const [at, content] of contents.entries()) {
      frames.push(new LogFrame({ ...content, term, index: recordsIndex + at }));
    }
    batchCount += own.length;
  }
  const isWhole = batchCount === batches.length && frames[0]?.index === range.fromIndex;
  return isWhole ? frames : undefined;
}

function partsByTerm(range: EntryRange, runs: readonly TermRun[]) {
  return runs.flatMap(({ term, startIndex, startOffset }, at) => {
    const next = runs[at + 1];
    const part = {
      term,
      fromIndex: Math.max(range.fromIndex, startIndex),
      fromOffset: Math.max(range.fromOffset, startOffset),
      toIndex: Math.min(range.toIndex, next?.startIndex ?? Infinity),
      toOffset: Math.min(range.toOffset, next?.startOffset ?? Infinity),
    };
    return part.fromIndex < part.toIndex ? part : [];
  });
}

/** The batches, and gaps for the other offsets. Undefined unless they are in order and inside. */
function contentsOf(
  { fromOffset, toOffset }: EntryRange,
  batches: readonly Uint8Array[],
): Content[] | undefined {
  const contents: Content[] = [];
  let baseOffset = fromOffset;
  const add = (kind: Frame["kind"], span: number, payload: Uint8Array): void => {
    contents.push({ kind, baseOffset, span, payload });
    baseOffset += span;
  };
  const skipTo = (offset: number): boolean => {
    while (baseOffset < offset) add("gap", Math.min(GAP_SPAN_MAX, offset - baseOffset), NO_PAYLOAD);
    return baseOffset === offset;
  };
  for (const batch of batches) {
    if (!skipTo(baseOffsetOf(batch, 0))) return undefined;
    add("data", endOffsetOf(batch, 0) - baseOffset, batch);
  }
  return skipTo(toOffset) ? contents : undefined;
}
