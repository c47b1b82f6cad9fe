/** The records below `endOffset` were stored no later than `wallMs`, by this broker's clock. */
export interface TimeMark {
  readonly endOffset: number;
  readonly wallMs: number;
}

/** A message id may be remembered for up to 1/64 of the window longer than the window. */
const MARKS_PER_WINDOW = 64;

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

/** If a new mark is due, adds it and drops the marks that have left the window. */
export function withMark(
  marks: readonly TimeMark[],
  now: TimeMark,
  windowMs: number,
): readonly TimeMark[] {
  const last = marks.at(-1) ?? { endOffset: 0, wallMs: -Infinity };
  const isDue = now.wallMs - last.wallMs >= windowMs / MARKS_PER_WINDOW;
  if (!isDue || now.endOffset <= last.endOffset) return marks;
  const start = windowStart(marks, now.wallMs, windowMs);
  return [...marks.filter(({ endOffset }) => endOffset >= start), now];
}
