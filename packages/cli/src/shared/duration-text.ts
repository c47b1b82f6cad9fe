import { parseAmount } from "@stratalog/base";

/** The largest first. */
const UNITS_MS = new Map([
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
  ["ms", 1],
]);

/** Reads 250ms, 90s, 30m, 2h or 7d as milliseconds. Only 0 needs no unit. */
export function parseDuration(text: string): number | undefined {
  return text === "0" ? 0 : parseAmount("duration", text);
}

/** A duration as flags take it, in the largest unit that keeps it exact. */
export function durationAsFlag(durationMs: number): string {
  for (const [unit, unitMs] of UNITS_MS) {
    if (durationMs >= unitMs && durationMs % unitMs === 0) return `${durationMs / unitMs}${unit}`;
  }
  return `${durationMs}ms`;
}
