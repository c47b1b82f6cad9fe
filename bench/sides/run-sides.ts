import process from "node:process";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { BETWEEN_SIDES, quietMachine } from "./quiet-machine.ts";
import type { Side } from "./side.ts";

interface RunLimits {
  readonly runs: number;
  /** No run but the first begins that would end later after the start of the process. */
  readonly minutes?: number;
}

/** Measures the sides in turn, each on an idle machine, and in reverse order every second run. */
export async function runAlternately(sides: readonly Side[], limits: RunLimits): Promise<Sample[]> {
  const { runs, minutes = Infinity } = limits;
  const samples: Sample[] = [];
  for (let run = 1; run <= runs; run++) {
    const startSeconds = process.uptime();
    for (const side of run % 2 === 0 ? sides.toReversed() : sides) {
      if (sides.length > 1 && !(await quietMachine(BETWEEN_SIDES))) {
        console.log(`NOT IDLE ${side.name}: the machine was still busy before run ${run}.`);
      }
      samples.push(await runSide(run, side));
    }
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

/** Measures a side once, and prints that as progress. Run 0 does not count. */
export async function runSide(run: number, { name, measure }: Side): Promise<Sample> {
  const measured = await measure();
  const seconds = Math.round(process.uptime());
  console.error(JSON.stringify({ run, seconds, side: name, measured }));
  return { target: name, measured };
}
