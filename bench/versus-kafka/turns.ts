import process from "node:process";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { describeMachine, machine } from "../report/machine.ts";
import type { Side } from "./sides.ts";

/** Loads Kafka's side for some time, and then each of the others once. None of it counts. */
export async function warmUp(kafka: Side, seconds: number, others: readonly Side[]): Promise<void> {
  // Three JVMs on two cores compile for minutes, and reach a third of their rate meanwhile.
  const untilSeconds = process.uptime() + seconds;
  while (process.uptime() < untilSeconds) await runSides(0, [kafka]);
  await runSides(0, others);
}

/**
 * Measures the sides in turn, in reverse order every second run, and resolves with their table. No
 * run but the first begins that would end more than `minutes` after the start of the process.
 */
export async function compareInTurns(
  sides: readonly Side[],
  { runs, minutes }: { readonly runs: number; readonly minutes: number },
): Promise<string> {
  const samples: Sample[] = [];
  let runCount = 0;
  while (runCount < runs) {
    const startSeconds = process.uptime();
    runCount++;
    samples.push(...(await runSides(runCount, runCount % 2 === 0 ? sides.toReversed() : sides)));
    const runSeconds = process.uptime() - startSeconds;
    if (process.uptime() + runSeconds > minutes * 60) break;
  }
  return `${describeMachine(machine())}, ${runCount} runs\n\n${comparison(samples)}`;
}

async function runSides(run: number, sides: readonly Side[]): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const { name, measure } of sides) {
    const measured = await measure();
    samples.push({ target: name, measured });
    const seconds = Math.round(process.uptime());
    console.error(JSON.stringify({ run, seconds, side: name, measured }));
  }
  return samples;
}
