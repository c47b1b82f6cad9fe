const UNITS_MS: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 3.6e6, d: 8.64e7 };

/** Reads a time as milliseconds since 1970; undefined when the text is none. */
export type TimeReader = (text: string) => number | undefined;

export const TIME_EXAMPLES = "-15m, -2h, -7d or 2026-01-31T12:00";

/** The milliseconds of a text such as "-15m"; undefined for any other. */
export function agoMs(text: string): number | undefined {
  const [, count, unit = ""] = /^-(\d+)([smhd])$/.exec(text) ?? [];
  const unitMs = UNITS_MS[unit];
  return unitMs === undefined ? undefined : Number(count) * unitMs;
}

/** A duration in its one fitting unit. */
export function durationText(durationMs: number): string {
  if (durationMs < 1e3) return `${Math.round(durationMs)} ms`;
  if (durationMs < 1.2e5) return `${Math.round(durationMs / 1e3)} s`;
  if (durationMs < 7.2e6) return `${Math.round(durationMs / 6e4)} min`;
  if (durationMs < 1.728e8) return `${Math.round(durationMs / 3.6e6)} h`;
  return `${Math.round(durationMs / 8.64e7)} days`;
}

/** A setting's duration, in the largest unit that needs no rounding. */
export function exactDurationText(durationMs: number): string {
  if (durationMs > 8.64e7 && durationMs % 8.64e7 === 0) return `${durationMs / 8.64e7} days`;
  const units = [
    ["h", 3.6e6],
    ["min", 6e4],
    ["s", 1e3],
  ] as const;
  const [unit, unitMs] = units.find(
    ([, each]) => durationMs >= each && durationMs % each === 0,
  ) ?? ["ms", 1];
  return `${durationMs / unitMs} ${unit}`;
}
