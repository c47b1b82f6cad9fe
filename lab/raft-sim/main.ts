/**
 * Simulates replicas on machines and networks that fail, each run from one seed:
 * `npm run lab -- raft-sim [--level LEVEL] [--seeds 20 | --minutes N] [--from 1 | --fresh]`.
 *
 *   --level core  core, host, partition, compaction, queues, archive, transactions, streams,
 *                 transfers, followers, clocks, mending, erasure or year; or all, which tries
 *                 the features together
 *   --members     the replicas of hosts or of a partition change all the time
 *   --log-store   hosts use the real log store
 *   --seeds 20    how many consecutive seeds to run
 *   --minutes N   stop after this much CPU time, so that a busy machine searches no less
 *   --from 1      the first seed
 *   --fresh       begin at a random seed
 *   --seed N      run one seed, and describe it
 *   --lines 60    how many events to print before a failure
 *
 * A failure prints the rule that broke, the last events, the command that repeats them, and a line
 * for lab/raft-sim/failed-seeds.test.ts. The exit code is then 1. While the sources are the same,
 * seeds that have passed are skipped, so an interrupted run continues. They are recorded in
 * test-results/raft-sim.jsonl.
 */
import { join } from "node:path";
import process from "node:process";
import { inspect } from "node:util";
import { machineClock } from "@stratalog/base";
import { SimulationFailure } from "@stratalog/simulator";
import { refuse, toolOptions } from "../../scripts/tool-options.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";
import { freshSeed } from "./fresh-seed.ts";
import { levelOf, type SimulationLevel } from "./levels.ts";
import { SeedLedger } from "./seed-ledger.ts";

/** So many seeds must have covered all that their level counts. */
const LONG_RUN_SEEDS = 200;
const DEFAULT_SEEDS = 20;
const MICROSECONDS_PER_MINUTE = 60_000_000;

const flags = { "log-store": false, members: false };
const options = toolOptions({
  seeds: Number,
  minutes: Number,
  from: Number,
  fresh: false,
  seed: Number,
  level: String,
  lines: 60,
  ...flags,
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function explain(error: unknown, level: SimulationLevel, seed: number): void {
  if (error instanceof SimulationFailure) {
    for (const line of error.lastLines.slice(-options.lines)) print(`  ${line}`);
    print(`FAILED ${error.message}`);
    if (error.cause instanceof Error) print(error.cause.stack ?? "");
  } else {
    print(`FAILED seed ${seed}: ${inspect(error)}`);
  }
  print(`again: npm run lab -- raft-sim --seed ${seed}${level.flags}`);
  print(`add to lab/raft-sim/failed-seeds.test.ts: { level: "${level.name}", seed: ${seed} },`);
}

/** One run; what it did, or undefined when it failed. */
async function runSeed(level: SimulationLevel, seed: number): Promise<string | undefined> {
  try {
    return await level.run(seed);
  } catch (error) {
    explain(error, level, seed);
    return undefined;
  }
}

function cpuMinutes(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / MICROSECONDS_PER_MINUTE;
}

/** Runs consecutive seeds until one fails, or until `--seeds` or `--minutes` is reached. */
async function search(level: SimulationLevel, from: number): Promise<boolean> {
  const { minutes = Infinity, seeds = minutes === Infinity ? DEFAULT_SEEDS : Infinity } = options;
  const commit = sourcesState(level.dependsOn);
  const ledger = new SeedLedger(join(repositoryRoot, "test-results", "raft-sim.jsonl"));
  const passedBefore = ledger.passed(commit, level.name);
  let chunk = { from, startMs: machineClock.monotonicMs() };
  const record = (to: number, result: "passed" | "failed"): void => {
    const nowMs = machineClock.monotonicMs();
    const seconds = Math.round((nowMs - chunk.startMs) / 100) / 10;
    if (chunk.from <= to) {
      ledger.append({ commit, level: level.name, from: chunk.from, to, result, seconds });
    }
    chunk = { from: to + 1, startMs: nowMs };
  };
  print(`${level.name}: seeds from ${from} at ${commit}`);
  const startMinutes = cpuMinutes();
  let [seed, runCount] = [from, 0];
  for (; seed < from + seeds && cpuMinutes() - startMinutes < minutes; seed++) {
    if (passedBefore.has(seed)) continue;
    if ((await runSeed(level, seed)) === undefined) {
      record(seed - 1, "passed");
      record(seed, "failed");
      return false;
    }
    if (++runCount % level.chunkSeeds === 0) record(seed, "passed");
  }
  if (runCount > 0) record(seed - 1, "passed");
  if (!reportCoverage(level, runCount)) return false;
  const time = `${((cpuMinutes() - startMinutes) * 60).toFixed(1)} s of CPU time`;
  const earlier = runCount === seed - from ? "" : `, ${seed - from - runCount} of them earlier`;
  print(`${level.name}: ${seed - from} seeds passed, ${from} to ${seed - 1}, in ${time}${earlier}`);
  return true;
}

/** Prints what the runs have covered. False if a long run has missed something. */
function reportCoverage(level: SimulationLevel, runCount: number): boolean {
  for (const line of level.covered?.() ?? []) print(line);
  const missed = runCount < LONG_RUN_SEEDS ? [] : (level.missed?.() ?? []);
  if (missed.length > 0) print(`FAILED ${runCount} seeds never had: ${missed.join(", ")}`);
  return missed.length === 0;
}

async function main(): Promise<boolean> {
  const { seed, seeds, minutes, from, fresh } = options;
  if (fresh && from !== undefined) refuse("give either --fresh or --from");
  if (seeds === 0 || minutes === 0) refuse("--seeds and --minutes take a number above 0");
  const level = levelOf(options);
  if (seed === undefined) return await search(level, fresh ? freshSeed() : (from ?? 1));
  if (fresh || (seeds ?? minutes ?? from) !== undefined) {
    refuse("--seed runs one seed, so leave out --seeds, --minutes, --from and --fresh");
  }
  const description = await runSeed(level, seed);
  if (description !== undefined) print(description);
  return description !== undefined;
}

process.exitCode = (await main()) ? 0 : 1;
