import { newestRecordMs, recordOfTime, type TimedOffset } from "@stratalog/log-store";
import { lacksMaxTimestamp, maxTimestampOf } from "@stratalog/record-batch";
import { type ArchiveState, clusterPrefixesOf, remainingAhead } from "../core/archive-state.ts";
import { partitionFolder } from "../core/object-name.ts";
import { folderRangeAt } from "../core/restore-points.ts";
import type { ArchiveReader } from "./archive-reader.ts";

/**
 * The times in names are capped at the upload. A record that is further ahead than this is noted in
 * the state, and a nearer one is found by a search that begins this much earlier.
 */
export const AHEAD_MS_MAX = 60_000;

/**
 * Finds the first archived record below `endOffset` with a timestamp of at least `timestampMs`. It
 * misses one that was more than `slackMs` in the future at its upload.
 */
export async function findArchivedTime(
  reader: ArchiveReader,
  state: () => ArchiveState,
  { timestampMs, slackMs = 0 }: { readonly timestampMs: number; readonly slackMs?: number },
  endOffset: number,
): Promise<TimedOffset | undefined> {
  if (state().maxTimestampMs < timestampMs - slackMs) return undefined;
  const bisect = (): Promise<number> => firstCandidate(reader, state(), timestampMs - slackMs);
  let offset = await reader.retrying(state().startOffset, bisect);
  const query = { timestampMs, nowMs: Infinity };
  while ((offset = Math.max(offset, state().startOffset)) < endOffset) {
    const range = { fromOffset: offset, endOffset };
    const read = await reader.read({ ...range, maxBytes: Infinity });
    if (read.kind !== "batches") continue;
    for (const batch of read.batches) {
      if (!lacksMaxTimestamp(batch) && maxTimestampOf(batch, 0) < timestampMs) continue;
      const found = recordOfTime(batch, query, range);
      if (found !== undefined) return found;
    }
    offset = read.nextOffset;
  }
  return undefined;
}

/** Returns an offset below which every record is older, by a binary search over object names. */
async function firstCandidate(
  { stored }: ArchiveReader,
  state: ArchiveState,
  timestampMs: number,
): Promise<number> {
  let low = state.startOffset;
  for (const { clusterId, endOffset } of clusterPrefixesOf(state, state.endOffset)) {
    const folder = partitionFolder(clusterId, stored.place);
    for (let high = endOffset; low < high;) {
      const middle = Math.floor((low + high) / 2);
      const [object] = await stored.page(folder, middle, 1);
      // If the listing misses an object, go lower. A result that is too low only lengthens the
      // scan.
      if (object === undefined || object.endOffset > endOffset) high = middle;
      else if (object.maxTimestampMs < timestampMs) low = object.endOffset;
      else high = Math.min(middle, object.firstOffset);
    }
    if (low < endOffset) break;
  }
  return low;
}

/** The last object that ends at or below an offset and before all records that were far ahead. */
export async function objectBelow(
  { stored }: ArchiveReader,
  state: ArchiveState,
  offset: number,
): Promise<Pick<ArchiveState, "endOffset" | "maxTimestampMs"> | undefined> {
  let endOffset = Math.min(offset, remainingAhead(state)?.fromOffset ?? Infinity);
  if (endOffset >= state.endOffset) return state;
  while (endOffset > state.startOffset) {
    const { folder } = folderRangeAt(stored.place, state, endOffset - 1);
    const [object] = await stored.page(folder, endOffset - 1, 1);
    if (object === undefined || object.firstOffset >= endOffset) return undefined;
    if (object.endOffset <= endOffset) return object;
    endOffset = object.firstOffset;
  }
  return undefined;
}

/** Returns the largest timestamp in the batches, or 0 if there is none. */
export function newestTimeIn(batches: readonly Uint8Array[]): number {
  let newestMs = 0;
  for (const batch of batches) {
    // Earlier releases stored batches whose headers lack the time.
    const lacksTime = lacksMaxTimestamp(batch);
    newestMs = Math.max(newestMs, lacksTime ? newestRecordMs(batch, 0) : maxTimestampOf(batch, 0));
  }
  return Math.min(newestMs, Number.MAX_SAFE_INTEGER);
}
