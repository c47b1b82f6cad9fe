/** The records below `endOffset` were stored no later than `wallMs`, by this broker's clock. */
export interface TimeMark {
  readonly endOffset: number;
  readonly wallMs: number;
}

/** A message id may be remembered for up to 1/64 of the window longer than the window. */
const MARKS_PER_WINDOW = 64;
/** Only reached while a slow clock holds the window open. Every other mark is then dropped. */
const MARKS_MAX = 2 * MARKS_PER_WINDOW;

/**
 * Returns the offset below which records are older than the deduplication window. Record timestamps
 * are of no use here, because producers set them and imported records have old ones. A record
 * without a mark counts as new, so losing a mark only lengthens the window.
 */
export function windowStart(marks: readonly TimeMark[], nowMs: number, windowMs: number): number {
  return marks.reduce(
    (start, { endOffset, wallMs }) =>
      nowMs - wallMs >= windowMs ? Math.max(start, endOffset) : start,
    0,
  );
}

/** If `mark` is due, adds it and drops the marks that have left the window at `nowMs`. */
export function withMark(
  marks: readonly TimeMark[],
  mark: TimeMark,
  nowMs: number,
  windowMs: number,
): readonly TimeMark[] {
  const last = marks.at(-1) ?? { endOffset: 0, wallMs: -Infinity };
  if (last.wallMs > mark.wallMs) {
    // The clock was set back. Marks in the future would hold the window open until it catches up.
    return [
      ...marks.filter(({ wallMs }) => wallMs < mark.wallMs),
      { ...last, wallMs: mark.wallMs },
    ];
  }
  const isDue = mark.wallMs - last.wallMs >= windowMs / MARKS_PER_WINDOW;
  if (!isDue || mark.endOffset <= last.endOffset) return marks;
  const start = windowStart(marks, nowMs, windowMs);
  const kept = marks.filter(({ endOffset }) => endOffset >= start);
  return [...(kept.length < MARKS_MAX ? kept : kept.filter((_, at) => at % 2 === 0)), mark];
}

/**
 * The marks to store in a run that ends at `end`. Its last records get a mark even if none is due. A
 * quiet log writes no further run, so their window would otherwise begin again at every start.
 */
export function marksOfRun(marks: readonly TimeMark[], end: TimeMark): readonly TimeMark[] {
  const within = marks.filter(({ endOffset }) => endOffset <= end.endOffset);
  return withMark(within, end, -Infinity, 0);
}
