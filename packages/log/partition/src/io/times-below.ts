import type { Clock, TimeSpans } from "@stratalog/base";
import { withPastJoined } from "../core/deleted-times.ts";
import { DECODED_BYTES, timesOfBatches } from "./batch-times.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/**
 * The times of all records below an offset, including deleted ones, for the command that deletes
 * them. Undefined if they cannot be found by the monotonic time `dueMs`, or at all: a deletion is
 * also the way past damaged records.
 */
export async function timesBelow(
  state: ReplicaProgress,
  endOffset: number,
  { clock, dueMs }: { readonly clock: Clock; readonly dueMs: number },
): Promise<TimeSpans | undefined> {
  const { startOffset, deleted } = state;
  const nowMs = clock.wallMs();
  const isOver = (): boolean => !state.isLeader || clock.monotonicMs() >= dueMs;
  const found = await remainingTimes(state, endOffset, nowMs, isOver).catch(() => undefined);
  if (found === undefined) {
    const mayRepeat = state.startOffset > startOffset && !isOver();
    return mayRepeat ? await timesBelow(state, endOffset, { clock, dueMs }) : undefined;
  }
  // Earlier deletions without times count as older than a later record, so they need one. That
  // includes the offsets before an import, whose records another cluster has deleted.
  if (found.length === 0 && (deleted === undefined || deleted.offset < startOffset))
    return undefined;
  return withPastJoined([...(deleted?.spans ?? []), ...found], nowMs);
}

/** Takes the newest timestamps of whole objects and segments as they are, and reads the rest. */
async function remainingTimes(
  state: ReplicaProgress,
  endOffset: number,
  nowMs: number,
  isOver: () => boolean,
): Promise<TimeSpans | undefined> {
  const { log, archive } = state;
  let offset = state.startOffset;
  let spans: TimeSpans = [];
  const pass = (nextOffset: number, found: TimeSpans): void => {
    offset = nextOffset;
    spans = withPastJoined([...spans, ...found], nowMs);
  };
  const upTo = (newestMs: number): TimeSpans => (newestMs > 0 ? [-1, newestMs + 1] : []);
  if (archive !== undefined && offset < log.logStartOffset) {
    const objects = await archive.objectsBelow(endOffset);
    if (objects !== undefined) pass(objects.endOffset, upTo(objects.maxTimestampMs));
  }
  const segments = log.segments();
  for (let at = 0; offset < endOffset;) {
    while ((segments[at]?.nextOffset ?? Infinity) <= offset) at++;
    const segment = segments[at];
    const isWhole = segment && segment.baseOffset <= offset && segment.nextOffset <= endOffset;
    if (isWhole === true && segment.hasAllTimes === true && segment.maxTimestampMs <= nowMs) {
      pass(segment.nextOffset, upTo(segment.maxTimestampMs));
      continue;
    }
    if (isOver()) return undefined;
    const range = { fromOffset: offset, endOffset: state.highWatermark, maxBytes: DECODED_BYTES };
    const read = await state.readBatches(range);
    if (read.kind !== "batches" || read.nextOffset <= offset) return undefined;
    // Batch by batch, so that joining spans cannot close the gap between the past and the future.
    const found = read.batches.flatMap((batch) => timesOfBatches([batch], endOffset));
    pass(read.nextOffset, found);
    read.release?.();
  }
  return spans;
}
