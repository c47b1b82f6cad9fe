/**
 * The wait that HTTP's Retry-After header asks for, or undefined if it asks for none. The header
 * has seconds or a date, and a date counts from `nowWallMs`. The caller must limit the wait.
 */
export function parseRetryAfterMs(
  header: string | null | undefined,
  nowWallMs: number,
): number | undefined {
  const text = header ?? "";
  // `Date.parse` finds a date in almost any text, and reads one without a zone as local time.
  const untilDateMs = text.endsWith(" GMT") ? Date.parse(text) - nowWallMs : 0;
  const waitMs = /^\d+$/.test(text) ? Number(text) * 1_000 : untilDateMs;
  return waitMs > 0 ? waitMs : undefined;
}
