import { isoTextOf, parseIsoTime } from "@stratalog/base";

const UNITS_MS: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 3.6e6, d: 8.64e7 };

/** Reads a time as milliseconds since 1970; undefined when the text is none. */
export type TimeReader = (text: string) => number | undefined;

export const TIME_EXAMPLES = "-15m, -2h, -7d or 2026-01-31T12:00";

export type ZoneChoice = "local" | "UTC";

export function timeProblem(text: string): string {
  return `${text === "" ? "" : `${text} is not a time. `}Write a time as ${TIME_EXAMPLES}`;
}

/** A date that lacks a zone, with the offset that `zone` has on that day. Other text is unchanged. */
export function withZone(text: string, zone: ZoneChoice): string {
  const plain = text.trim();
  const bare = plain.replace(/\s+UTC$/, "").replace(/\s+/, "T");
  const utcMs = parseIsoTime(bare, "UTC");
  const timeMs = parseIsoTime(bare, plain.endsWith("UTC") ? "UTC" : zone);
  if (utcMs === undefined || timeMs === undefined || parseIsoTime(bare) !== undefined) return text;
  const minutes = Math.round((utcMs - timeMs) / 6e4);
  const clock = isoTextOf(Math.abs(minutes) * 6e4).slice(11, 16);
  const offset = minutes === 0 ? "Z" : `${minutes < 0 ? "-" : "+"}${clock}`;
  return `${bare}${"0000-01-01T00:00".slice(bare.length)}${offset}`;
}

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
