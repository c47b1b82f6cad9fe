import type { TimedOffset } from "@stratalog/log-store";
import type { ReplicaProgress } from "./replica-progress.ts";

/** Searches a partition's archive and its log below `endOffset`. The lower offset wins. */
export async function findByTime(
  state: ReplicaProgress,
  target: "newest" | { readonly timestampMs: number },
  endOffset: number,
  nowMs: number,
): Promise<TimedOffset | undefined> {
  const { log, archive } = state;
  const border = log.logStartOffset;
  const older = state.startOffset < border ? archive : undefined;
  let found: TimedOffset | undefined;
  if (target === "newest") {
    found = await log.findNewest(endOffset);
    found = (await older?.findNewest(found?.timestampMs ?? 0, border)) ?? found;
  } else {
    found = older && (await older.findByTimestamp(target.timestampMs, border));
    if (found !== undefined) return found;
    found = await log.findByTimestamp(target.timestampMs, endOffset, nowMs);
  }
  // Records that left the disk meanwhile were in neither search.
  const hasMoved = archive !== undefined && log.logStartOffset !== border;
  return hasMoved ? await findByTime(state, target, endOffset, nowMs) : found;
}
