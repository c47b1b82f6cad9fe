import { joinTimeSpans, rangesOfSpans, shape, type Shaped, type TimeSpans } from "@stratalog/base";

export const timeSpansShape = shape.list(shape.integer(-1));
export const deletedTimesShape = shape.exact({ offset: shape.integer(0), spans: timeSpansShape });

/**
 * The times of the deleted records below `offset`. A partition that begins later has lost further
 * records, whose times are unknown.
 */
export type DeletedTimes = Shaped<typeof deletedTimesShape>;

/**
 * Reduces the past to one span that ends with its newest timestamp. Times in the future stay apart,
 * or one of them would make every later replay seem incomplete.
 */
export function withPastJoined(pairs: readonly number[], nowMs: number): TimeSpans {
  const ranges = rangesOfSpans(pairs);
  const isPast = ({ fromMs }: { readonly fromMs: number }): boolean => fromMs <= nowMs;
  const future = ranges.filter((range) => !isPast(range));
  const ahead = joinTimeSpans(future.flatMap(({ fromMs, toMs }) => [fromMs, toMs]));
  if (future.length === ranges.length) return ahead;
  return [
    -1,
    ranges.filter(isPast).reduce((endMs, { toMs }) => Math.max(endMs, toMs), 0),
    ...ahead,
  ];
}
