import type { FoundByTime } from "../ports/archived-records.ts";
import type { TimeTarget } from "../ports/partition-service.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/** Searches a partition's archive and its log below `endOffset`. The lower offset wins. */
export async function findByTime(
  state: ReplicaProgress,
  target: "newest" | TimeTarget,
  endOffset: number,
  nowMs: number,
): Promise<FoundByTime | undefined> {
  const { log, archive } = state;
  const border = log.logStartOffset;
  const older = state.startOffset < border ? archive : undefined;
  let found: FoundByTime | undefined;
  if (target === "newest") {
    found = await log.findNewest(endOffset);
    found = (await older?.findNewest(found?.timestampMs ?? 0, border)) ?? found;
  } else {
    const { timestampMs, missesNone = false } = target;
    found = await older?.[missesNone ? "findAllFrom" : "findByTimestamp"](timestampMs, border);
    if (found !== undefined) return found;
    found = await log.findByTimestamp(timestampMs, endOffset, missesNone ? Infinity : nowMs);
  }
  // Records that left the disk meanwhile were in neither search.
  const hasMoved = archive !== undefined && log.logStartOffset !== border;
  return hasMoved ? await findByTime(state, target, endOffset, nowMs) : found;
}
