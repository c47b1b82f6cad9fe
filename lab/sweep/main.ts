/**
 * Runs every level of the simulator on fresh seeds, and each other program of the lab briefly:
 * `npm run lab -- sweep [PROGRAM...] [--minutes 1] [--from SEED]`. This is the stage `lab` of
 * `npm run test:all`.
 *
 *   PROGRAM...   only these programs, such as raft-sim
 *   --minutes 1  the time for each level of the simulator, for explore and for fuzz
 *   --from SEED  the first seed of each run; the default is a random one
 *
 * Each line shows the words that repeat its run after `npm run lab --`. A program that this machine
 * cannot run is skipped, with the reason. The exit code is 1 if a run has failed.
 */
import { join } from "node:path";
import process from "node:process";
import { runProgram, SETUP } from "../../scripts/run-program.mjs";
import { durationText, indented } from "../../scripts/tests/report.mjs";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { freshSeed } from "../raft-sim/fresh-seed.ts";
import { type BriefRun, briefRuns, programOf } from "./brief-runs.ts";

const LAB = [join(repositoryRoot, "scripts", "program.mjs"), "lab"];
const MINUTES_MAX = 1_440;
const SHOWN_LINES = 80;

const options = toolOptions({ minutes: Number, from: Number }, Number.POSITIVE_INFINITY);
const { minutes = 1, from = freshSeed() } = options;
if (minutes === 0 || minutes > MINUTES_MAX) {
  refuse(`--minutes takes a number above 0 and up to ${MINUTES_MAX}, not ${minutes}`);
}
/** Ends a run that hangs. The simulator counts CPU time, which passes slowly on a busy machine. */
const timeoutMs = (20 + 5 * minutes) * 60_000;

async function runAndReport({ command, whyNot }: BriefRun): Promise<keyof typeof counts> {
  const reason = whyNot?.();
  if (reason !== undefined) {
    console.log(`skipped ${command}: ${reason}`);
    return "skipped";
  }
  const startMs = performance.now();
  const args = [...LAB, ...command.split(" ")];
  const { code, isOverdue, output } = await runProgram(args, { capture: true, timeoutMs });
  const verdict = code === 0 && !isOverdue ? "ok" : "FAILED";
  const lines = output.trimEnd().split("\n");
  console.log(`${verdict.padEnd(7)} ${command} (${durationText(performance.now() - startMs)})`);
  console.log(indented(indented(lines.slice(verdict === "ok" ? -1 : -SHOWN_LINES).join("\n"))));
  return verdict;
}

const runs = briefRuns(from, minutes);
const programs = chosen([...new Set(runs.map(programOf))], options.words);
const counts = { ok: 0, FAILED: 0, skipped: 0 };
if ((await runProgram(SETUP.args, { capture: false, timeoutMs })).code !== 0) process.exit(1);
for (const run of runs) {
  if (programs.includes(programOf(run))) counts[await runAndReport(run)]++;
}
console.log(
  `seeds from ${from}: ${counts.ok} passed, ${counts.FAILED} failed, ${counts.skipped} skipped`,
);
process.exitCode = counts.FAILED === 0 ? 0 : 1;
