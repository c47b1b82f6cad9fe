/** The records below `endOffset` were stored no later than `wallMs`, by this broker's clock. */
export interface TimeMark {
  readonly endOffset: number;
  readonly wallMs: number;
}

/** A message id is known for its window, and up to this share of it longer. */
const MARKS_PER_WINDOW = 64;

/**
 * The offset below which records are older than the window of message ids. Their own timestamps
 * cannot tell: a producer sets them, and an import has old ones. A record without a mark counts as
 * new, so a lost mark only makes a window longer.
 */
export function windowStart(marks: readonly TimeMark[], nowMs: number, windowMs: number): number {
  return marks.reduce(
    (start, { endOffset, wallMs }) =>
      nowMs - wallMs >= windowMs ? Math.max(start, endOffset) : start,
    0,
  );
}

/** The marks with a new one, if it is due, and without those that the window has passed. */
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
