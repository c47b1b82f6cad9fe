/**
 * Simulates replicas on machines and networks that fail, each run from one seed:
 * `npm run lab -- raft-sim [--seeds 20] [--from 1] [--level LEVEL] [--log-store] [--lines 60]`.
 * LEVEL is core, host, partition, compaction, queues, archive, transactions, streams, transfers,
 * followers or clocks.
 * With `--members` the replicas of hosts or of a partition change all the time.
 * `--seed N` with the same level shows one run again. Ends with 0 only when nothing broke; otherwise
 * prints the rule that broke, the last events and the command that repeats them. An interrupted run
 * continues from test-results/raft-sim.jsonl while the sources are the same.
 */
import { join } from "node:path";
import process from "node:process";
import { machineClock } from "@stratalog/base";
import { SimulationFailure } from "@stratalog/simulator";
import { toolOptions } from "../../scripts/tool-options.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";
import { levelOf, type SimulationLevel } from "./levels.ts";
import { SeedLedger } from "./seed-ledger.ts";

/** So many seeds must have covered all that their level counts. */
const LONG_RUN_SEEDS = 200;
const MICROSECONDS_PER_HOUR = 3_600_000_000;

const flags = { "log-store": false, members: false };
const options = toolOptions({
  seeds: 20,
  from: 1,
  seed: Number,
  level: String,
  lines: 60,
  ...flags,
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function explain(failure: SimulationFailure, level: SimulationLevel): void {
  for (const line of failure.lastLines.slice(-options.lines)) print(`  ${line}`);
  print(`FAILED ${failure.message}`);
  if (failure.cause instanceof Error) print(failure.cause.stack ?? "");
  print(`again: npm run lab -- raft-sim --seed ${failure.seed}${level.flags}`);
}

/** One run; what it did, or undefined when it broke a rule. */
async function runSeed(level: SimulationLevel, seed: number): Promise<string | undefined> {
  try {
    return await level.run(seed);
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    explain(error, level);
    return undefined;
  }
}

interface Run {
  readonly level: SimulationLevel;
  readonly commit: string;
  readonly ledger: SeedLedger;
}

/** Runs seeds until one fails; what was done is in the ledger even when this is stopped. */
async function runSeeds(run: Run, seeds: readonly number[]): Promise<boolean> {
  const { level, commit, ledger } = run;
  let chunk: { readonly from: number; readonly startMs: number } | undefined;
  for (const [position, seed] of seeds.entries()) {
    chunk ??= { from: seed, startMs: machineClock.monotonicMs() };
    const seconds = (): number =>
      Math.round((machineClock.monotonicMs() - (chunk?.startMs ?? 0)) / 100) / 10;
    if ((await runSeed(level, seed)) === undefined) {
      const line = { commit, level: level.name, to: seed, seconds: seconds() };
      if (chunk.from < seed)
        ledger.append({ ...line, from: chunk.from, to: seed - 1, result: "passed" });
      ledger.append({ ...line, from: seed, result: "failed" });
      return false;
    }
    const isLast = seeds[position + 1] !== seed + 1 || (seed + 1) % level.chunkSeeds === 0;
    if (!isLast) continue;
    const { from } = chunk;
    ledger.append({
      commit,
      level: level.name,
      from,
      to: seed,
      result: "passed",
      seconds: seconds(),
    });
    chunk = undefined;
  }
  return true;
}

/** Seeds in an hour of one core, by the time that this process computed rather than waited. */
function seedsPerHour(count: number): number {
  const { user, system } = process.cpuUsage();
  return Math.round((count / (user + system)) * MICROSECONDS_PER_HOUR);
}

async function main(): Promise<boolean> {
  const level = levelOf(options);
  if (options.seed !== undefined) {
    const description = await runSeed(level, options.seed);
    if (description !== undefined) print(description);
    return description !== undefined;
  }
  const { from, seeds: count } = options;
  const commit = sourcesState(level.dependsOn);
  const ledger = new SeedLedger(join(repositoryRoot, "test-results", "raft-sim.jsonl"));
  const passed = ledger.passed(commit, level.name);
  const all = Array.from({ length: count }, (_, position) => from + position);
  const seeds = all.filter((seed) => !passed.has(seed));
  const startMs = machineClock.monotonicMs();
  if (!(await runSeeds({ level, commit, ledger }, seeds))) return false;
  for (const line of level.covered?.() ?? []) print(line);
  const missed = seeds.length < LONG_RUN_SEEDS ? [] : (level.missed?.() ?? []);
  if (missed.length > 0) {
    print(`FAILED ${seeds.length} seeds never had: ${missed.join(", ")}`);
    return false;
  }
  const seconds = ((machineClock.monotonicMs() - startMs) / 1000).toFixed(1);
  const pace = seeds.length === 0 ? "" : `, ${seedsPerHour(seeds.length)} an hour of one core`;
  const earlier = count === seeds.length ? "" : `, ${count - seeds.length} before`;
  print(
    `${level.name}: ${seeds.length} seeds passed in ${seconds} s at ${commit}${pace}${earlier}`,
  );
  return true;
}

process.exitCode = (await main()) ? 0 : 1;
