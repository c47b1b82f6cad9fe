/** The timestamps from `fromMs` up to, but without, `toMs`. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Ranges that contain the timestamps of some records, as ascending pairs of `fromMs` and `toMs`.
 * With only one range, a record of the present would make old history seem to last until now.
 */
export type TimeSpans = readonly number[];

const SPANS_MAX = 4;

/** Whether records with these spans may have a timestamp in the range. */
export function overlapsTimes(spans: TimeSpans, { fromMs, toMs }: TimeRange): boolean {
  return rangesOfSpans(spans).some(
    (span) => Math.max(span.fromMs, fromMs) < Math.min(span.toMs, toMs),
  );
}

/** A few spans that cover pairs in any order. Only the widest gaps between the pairs stay open. */
export function joinTimeSpans(pairs: readonly number[]): TimeSpans {
  const [first, ...later] = rangesOfSpans(pairs).toSorted((a, b) => a.fromMs - b.fromMs);
  if (first === undefined) return [];
  const gaps: (readonly [number, number])[] = [];
  let endMs = first.toMs;
  for (const { fromMs, toMs } of later) {
    if (fromMs > endMs) gaps.push([endMs, fromMs]);
    endMs = Math.max(endMs, toMs);
  }
  const widest = gaps.toSorted((a, b) => b[1] - b[0] - (a[1] - a[0])).slice(0, SPANS_MAX - 1);
  return [first.fromMs, ...widest.toSorted((a, b) => a[0] - b[0]).flat(), endMs];
}

export function rangesOfSpans(spans: TimeSpans): readonly TimeRange[] {
  const ranges: TimeRange[] = [];
  for (let at = 0; at + 1 < spans.length; at += 2) {
    ranges.push({ fromMs: spans[at] as number, toMs: spans[at + 1] as number });
  }
  return ranges;
}

/** What a partition says about the records below its first offset. */
export interface DeletedRecords {
  readonly deletedTimes: TimeSpans;
  /** Whether `deletedTimes` covers all of them. */
  readonly knowsDeletedTimes: boolean;
}

/** One record with a timestamp far in the future must not fail every read without an end for years. */
const OPEN_END_MS = 86_400_000;

/**
 * Whether deleted records may have had a timestamp in the range. Those of unknown times count
 * as older than the first remaining record, or without one, as older than the present.
 */
export function mayLackTimes(
  { deletedTimes, knowsDeletedTimes }: DeletedRecords,
  { fromMs, toMs }: TimeRange,
  { firstMs, nowMs }: { readonly firstMs: number | undefined; readonly nowMs: number },
): boolean {
  const spans = knowsDeletedTimes ? deletedTimes : [-1, firstMs ?? nowMs, ...deletedTimes];
  const endMs = toMs < Infinity ? toMs : Math.max(fromMs, nowMs) + OPEN_END_MS;
  return overlapsTimes(spans, { fromMs, toMs: endMs });
}
