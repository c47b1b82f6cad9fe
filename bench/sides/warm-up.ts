import process from "node:process";
import { median } from "../../test/kit/observers/statistics.ts";
import type { Measured } from "../kafka/workload.ts";
import { runSide } from "./run-sides.ts";
import type { Side } from "./side.ts";

/** The runs of a period, whose medians even out the noise of single runs. */
type Period = readonly Measured[];

/** A JVM gets faster slowly, so a small fall counts. A rise is noise, unless it is large. */
const STEADY_RATIO = { min: 0.95, max: 1.15 };

/** In a figure's name, the part after the row's title that says whose CPU time it is. */
const CPU_FIGURE = /[^,]*CPU µs.*$/;

export interface WarmLimits {
  readonly periodSeconds: number;
  /** No period begins later. */
  readonly secondsMax: number;
}

/** Warms each side up. The first one comes last, so that it is not idle while the others compile. */
export async function warmUpAll(sides: readonly Side[], limits: WarmLimits): Promise<string[]> {
  const notes: string[] = [];
  for (const side of [...sides.slice(1), ...sides.slice(0, 1)]) {
    notes.push(await warmUp(side, limits));
  }
  return notes;
}

/** Runs a side until its CPU time per call or record is steady. Resolves with a line for the report. */
export async function warmUp(
  side: Side,
  { periodSeconds, secondsMax }: WarmLimits,
): Promise<string> {
  const startSeconds = process.uptime();
  const usedSeconds = (): number => Math.floor(process.uptime() - startSeconds);
  const periods: Period[] = [];
  while (usedSeconds() < secondsMax) {
    const endSeconds = process.uptime() + periodSeconds;
    const period: Measured[] = [];
    do {
      const { measured } = await runSide(0, side);
      if (Object.keys(measured).length === 0) return `NOT STEADY ${side.name}: every row failed.`;
      period.push(measured);
    } while (process.uptime() < endSeconds);
    periods.push(period);
    if (isSteady(periods)) return `${side.name}: steady after a warm-up of ${usedSeconds()} s.`;
  }
  const advice = "Its figures may be too poor, so do not publish them.";
  return `NOT STEADY ${side.name}: the warm-up reached its limit of ${secondsMax} s. ${advice}`;
}

/** Whether the last two periods cost what the one before them did, in the client and the servers. */
export function isSteady(periods: readonly Period[]): boolean {
  const [base, ...later] = periods.slice(-3);
  if (base === undefined || later.length < 2) return false;
  const names = base.flatMap((measured) => Object.keys(measured));
  const endings = [...new Set(names.flatMap((name) => CPU_FIGURE.exec(name) ?? []))];
  if (endings.length === 0) throw new Error("a side that is warmed up must measure its CPU time");
  return later.every((period) =>
    endings.every((ending) => {
      const ratio = costRatio(period, base, ending);
      return ratio >= STEADY_RATIO.min && ratio <= STEADY_RATIO.max;
    }),
  );
}

/** The geometric mean over the rows, so that a cheap row weighs as much as a costly one. */
function costRatio(period: Period, base: Period, ending: string): number {
  const medianOf = (runs: Period, figure: string): number =>
    median(runs.flatMap((measured) => measured[figure] ?? []));
  const logarithms = [...new Set(base.flatMap((measured) => Object.keys(measured)))]
    .filter((figure) => figure.endsWith(ending))
    .map((figure) => Math.log(medianOf(period, figure) / medianOf(base, figure)))
    // A row that has failed, or was too short to use a tick of the processor, has no ratio.
    .filter(Number.isFinite);
  return Math.exp(logarithms.reduce((sum, value) => sum + value, 0) / logarithms.length);
}
