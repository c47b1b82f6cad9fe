import { CodedError, isoTextOf, mayLackTimes, type TimeRange } from "@stratalog/base";
import type { FoundOffset } from "../connection/ask-leaders.ts";
import type { OffsetSpec } from "../connection/list-offsets.ts";
import { fromPublicTime } from "../core/public-time.ts";
import { timesOfCursor } from "./core/topic-cursor.ts";
import { cursorIn, type ReplayOptions } from "./replay-options.ts";

/** Looks an offset up in some partitions. */
export type AskOffsets = (
  at: OffsetSpec,
  partitions: readonly number[],
) => Promise<readonly FoundOffset[]>;

/**
 * The timestamps that a replay returns, or undefined if it has no time. An open side is infinite.
 * Throws INVALID_REQUEST.
 */
export function selectedTimes({
  from,
  to,
}: Pick<ReplayOptions, "from" | "to">): TimeRange | undefined {
  const cursor = cursorIn(from);
  const fromMs =
    cursor === undefined ? (timeIn(from, "from") ?? -Infinity) : timesOfCursor(cursor).fromMs;
  const toMs = timeIn(to, "to") ?? Infinity;
  return fromMs === -Infinity && toMs === Infinity ? undefined : { fromMs, toMs };
}

function timeIn(point: ReplayOptions["from" | "to"], name: string): number | undefined {
  if (typeof point !== "object" || !("timestamp" in point)) return undefined;
  if ("offset" in point || "offsets" in point) return undefined;
  const timeMs = Math.ceil(fromPublicTime(point.timestamp, `${name}.timestamp`));
  return Math.min(Math.max(timeMs, 0), Number.MAX_SAFE_INTEGER);
}

/** Throws OFFSET_OUT_OF_RANGE if records of the range may be deleted. `starts` are for "earliest". */
export async function checkNoneDeleted(
  times: TimeRange,
  starts: readonly FoundOffset[],
  { ask, nowMs }: { readonly ask: AskOffsets; readonly nowMs: number },
): Promise<void> {
  const cut = starts.filter(({ offset }) => offset > 0);
  const unknown = cut.filter((start) => !start.knowsDeletedTimes).map(({ partition }) => partition);
  const firsts = unknown.length === 0 ? [] : await ask({ timestampMs: 0 }, unknown);
  const firstTimes = new Map(firsts.map(({ partition, timestampMs }) => [partition, timestampMs]));
  const lacking = cut.find((start) =>
    mayLackTimes(start, times, { firstMs: firstTimes.get(start.partition), nowMs }),
  );
  if (lacking === undefined) return;
  const { topic, partition, offset: logStartOffset } = lacking;
  throw new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `${topic}/${partition} has deleted records, which may include some of the time from ` +
      `${isoTextOf(times.fromMs)} on: start later, or from "earliest" to read what is left`,
    { details: { topic, partition, logStartOffset } },
  );
}
