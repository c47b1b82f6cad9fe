import process from "node:process";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { describeMachine, machine } from "../report/machine.ts";
import type { Side } from "./sides.ts";

interface RunLimits {
  readonly runs: number;
  /** No run but the first begins that would end later after the start of the process. */
  readonly minutes?: number;
}

/** Measures the sides in turn, in reverse order every second run. */
export async function runAlternately(sides: readonly Side[], limits: RunLimits): Promise<Sample[]> {
  const { runs, minutes = Infinity } = limits;
  const samples: Sample[] = [];
  for (let run = 1; run <= runs; run++) {
    const startSeconds = process.uptime();
    samples.push(...(await runSides(run, run % 2 === 0 ? sides.toReversed() : sides)));
    const runSeconds = process.uptime() - startSeconds;
    if (process.uptime() + runSeconds > minutes * 60) break;
  }
  return samples;
}

/** As `runAlternately`, and resolves with the table. */
export async function compareAlternately(
  sides: readonly Side[],
  limits: RunLimits,
): Promise<string> {
  const samples = await runAlternately(sides, limits);
  const runCount = samples.length / sides.length;
  return `${describeMachine(machine())}, ${runCount} runs\n\n${comparison(samples)}`;
}

/** Measures each side once, and prints it as progress. Run 0 does not count. */
export async function runSides(run: number, sides: readonly Side[]): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const { name, measure } of sides) {
    const measured = await measure();
    samples.push({ target: name, measured });
    const seconds = Math.round(process.uptime());
    console.error(JSON.stringify({ run, seconds, side: name, measured }));
  }
  return samples;
}
