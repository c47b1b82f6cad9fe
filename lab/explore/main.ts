/**
 * Runs the property tests and simulations with new seeds until the time is over:
 * `npm run lab -- explore [PATH...] [--minutes 10] [--workers N] [--list]`.
 *
 * The test commands always use the same TEST_SEED. This program builds the code, and then runs
 * the same tests in rounds, each with a new seed. It takes every test file that uses fast-check,
 * `testSeed` or `testSeeds`, directly or through test support.
 *
 *   PATH...       only the files whose path contains one of these, such as packages/features/queues
 *   --minutes 10  how long to run; Ctrl-C ends the run earlier, and still prints the report
 *   --workers N   how many files run at once; the default is the number of cores
 *   --list        print the files, and run nothing
 *
 * The report has each failure with the command that repeats it, and the exit code is then 1. In
 * a test with real processes or timers, a seed repeats the inputs but not the timing.
 *
 * To turn a failure into a fixed test, paste the line that the report prints for it into
 * lab/explore/found-seeds.ts, which `npm run test:system` runs. A seed means another history once
 * the test draws its input differently, so also write a small test for the bug itself. For a
 * property test, add the counterexample to the `examples` option of its `fc.assert`.
 */
import { availableParallelism } from "node:os";
import process from "node:process";
import { machineRandom } from "@stratalog/base";
import { runProgram, SETUP } from "../../scripts/run-program.mjs";
import { refuse, toolOptions } from "../../scripts/tool-options.ts";
import { readSourceTree } from "../../test/kit/repository/source-tree.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { explore } from "./exploration.ts";
import { runSeeded } from "./seeded-run.ts";
import { seededTests } from "./seeded-tests.ts";

const SETUP_MS_MAX = 20 * 60_000;
/** Two weeks. Node's timers cannot wait for much longer. */
const MINUTES_MAX = 20_160;

const kinds = { minutes: 10, workers: availableParallelism(), list: false };
const { minutes, workers, list, words } = toolOptions(kinds, Number.POSITIVE_INFINITY);

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function chosenFiles(): string[] {
  const all = seededTests(readSourceTree(repositoryRoot));
  const parts = words.map((word) => word.replace(/^\.\//, ""));
  const unknown = parts.find((part) => !all.some((path) => path.includes(part)));
  if (unknown !== undefined) refuse(`no seeded test has "${unknown}" in its path; try --list`);
  return all.filter((path) => parts.length === 0 || parts.some((part) => path.includes(part)));
}

async function main(files: readonly string[]): Promise<number> {
  const setup = await runProgram(SETUP.args, { capture: false, timeoutMs: SETUP_MS_MAX });
  if (setup.code !== 0) return 2;
  const stop = new AbortController();
  setTimeout(() => stop.abort(), minutes * 60_000).unref();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => stop.abort());
  const { signal } = stop;
  print(`Exploring for ${minutes} min. Test files: ${files.length}. Workers: ${workers}.`);
  return await explore({
    files,
    random: machineRandom,
    signal,
    run: (seed, round) => runSeeded({ seed, files: round, workerCount: workers, signal }),
    print,
  });
}

if (minutes === 0 || minutes > MINUTES_MAX) {
  refuse(`--minutes takes a number above 0 and up to ${MINUTES_MAX}, not ${minutes}`);
}
if (!Number.isInteger(workers) || workers < 1) {
  refuse(`--workers takes an integer of 1 or more, not ${workers}`);
}
if (list) print(chosenFiles().join("\n"));
else process.exitCode = await main(chosenFiles());
