import { baseOffsetOf, lastOffsetDeltaOf, leaderEpochOf } from "@stratalog/record-batch";
import { type Frame, LogFrame } from "../frame.ts";
import { type EntryRange, rangeOfFrames } from "./entry-range.ts";

/**
 * The frames of a range from its record batches alone, as an archive has them. Batches do not know
 * their Raft indexes, so the result is empty unless each entry of the range is one of the batches.
 */
export function framesOfBatches(range: EntryRange, batches: readonly Uint8Array[]): Frame[] {
  const frames = batches.map(
    (payload, at) =>
      new LogFrame({
        kind: "data",
        term: leaderEpochOf(payload, 0),
        index: range.fromIndex + at,
        baseOffset: baseOffsetOf(payload, 0),
        span: lastOffsetDeltaOf(payload, 0) + 1,
        payload,
      }),
  );
  const { toIndex, fromOffset, toOffset } = rangeOfFrames(frames) ?? {};
  const isExact =
    toIndex === range.toIndex && fromOffset === range.fromOffset && toOffset === range.toOffset;
  return isExact ? frames : [];
}
