/**
 * Plants known bugs in a copy of the sources and checks that the tests find them:
 * `npm run lab -- mutants SUITE [--jobs 2] [--only TEXT-OF-ID|TEXT…]`.
 * An interrupted run continues from test-results/mutants.jsonl.
 */
import { join } from "node:path";
import { refuse, toolOptions } from "../../scripts/tool-options.ts";
import { RunLedger } from "../run-ledger/run-ledger.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { type LedgerEntry, resultsOf } from "./ledger.ts";
import { applyMutant, type Mutant, type MutantSuite } from "./mutant.ts";
import { Sandbox } from "./sandbox.ts";
import { SUITES } from "./suites.ts";

/** A check that takes so much longer than on the unchanged code hangs. */
const HUNG_FACTOR = 6;
const CHECK_TIMEOUT_MS_MIN = 120_000;
const CHECK_TIMEOUT_MS_MAX = 900_000;

/** A check of a suite, and how long it may take. */
interface TimedCheck {
  readonly command: readonly string[];
  readonly timeoutMs: number;
  readonly name?: string;
}

async function runJob(
  sandbox: Sandbox,
  timed: readonly TimedCheck[],
  mutant: Mutant,
): Promise<Pick<LedgerEntry, "result" | "isHung" | "by">> {
  const original = sandbox.read(mutant.path);
  const changed = applyMutant(mutant, original);
  if (changed === undefined) return { result: "gone" };
  sandbox.write(mutant.path, changed);
  try {
    // The tests of the changed package first: most bugs fall to them.
    const isOwn = ({ command }: TimedCheck): boolean =>
      mutant.path.startsWith(`${command.at(-1)?.split("/src")[0]}/`);
    const checks: readonly TimedCheck[] =
      mutant.checks?.map((check) => ({ ...check, timeoutMs: CHECK_TIMEOUT_MS_MIN })) ??
      timed.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
    for (const { command, timeoutMs, name: by } of checks) {
      const outcome = await sandbox.run(command, timeoutMs);
      if (outcome === "hung") return { result: "found", isHung: true };
      if (outcome === "failed") return { result: "found", ...(by && { by }) };
    }
    return { result: "survived" };
  } finally {
    sandbox.write(mutant.path, original);
  }
}

/** Runs every check on the unchanged code, and takes its time as the measure of what hangs. */
async function checkUnchanged(
  sandbox: Sandbox,
  suite: MutantSuite,
): Promise<readonly TimedCheck[]> {
  const timed: TimedCheck[] = [];
  for (const command of suite.checks) {
    const startMs = performance.now();
    if ((await sandbox.run(command, CHECK_TIMEOUT_MS_MAX)) !== "passed") {
      throw new Error(`the unchanged code fails: ${command.join(" ")}`);
    }
    const patientMs = HUNG_FACTOR * (performance.now() - startMs);
    const timeoutMs = Math.max(CHECK_TIMEOUT_MS_MIN, Math.min(patientMs, CHECK_TIMEOUT_MS_MAX));
    timed.push({ command, timeoutMs });
  }
  return timed;
}

/** Whether every bug was found; names those that were not. */
function conclude(entries: readonly LedgerEntry[]): boolean {
  const missed = entries.filter(({ result }) => result !== "found");
  for (const { result, id } of missed) console.log(`${result.padEnd(9)} ${id}`);
  console.log(`${entries.length - missed.length} of ${entries.length} found`);
  return missed.length === 0;
}

async function main(): Promise<void> {
  const options = toolOptions({ jobs: 2, only: "" }, 1);
  const suite = SUITES.find(({ name }) => name === options.words[0]);
  if (suite === undefined) {
    const names = SUITES.map(({ name }) => name).join(", ");
    console.error(`usage: npm run lab -- mutants SUITE, one of: ${names}`);
    process.exitCode = 2;
    return;
  }
  const commit = sourcesState(suite.dependsOn);
  const jobs = suite.planted.filter(({ id }) => {
    return options.only.split("|").some((text) => id.includes(text));
  });
  if (jobs.length === 0) refuse(`no bug of ${suite.name} has "${options.only}" in its name`);
  const path = join(repositoryRoot, "test-results", "mutants.jsonl");
  const ledger = new RunLedger<LedgerEntry>(path);
  const done = new Map(resultsOf(ledger, commit, suite.name));
  const pending = jobs.filter(({ id }) => !done.has(id));
  console.log(`${suite.name} at ${commit}: ${jobs.length} bugs, ${pending.length} to do`);
  let unchanged: Promise<readonly TimedCheck[]> | undefined;
  const work = async (): Promise<void> => {
    const sandbox = new Sandbox(repositoryRoot);
    try {
      const timed = await (unchanged ??= checkUnchanged(sandbox, suite));
      for (let job = pending.shift(); job !== undefined; job = pending.shift()) {
        const startMs = performance.now();
        const outcome = await runJob(sandbox, timed, job);
        const seconds = Math.round((performance.now() - startMs) / 100) / 10;
        const entry = {
          commit,
          suite: suite.name,
          id: job.id,
          ...outcome,
          seconds,
        };
        ledger.append(entry);
        done.set(entry.id, entry);
        const how = outcome.isHung === true ? "  (no end)" : outcome.by ? `  (${outcome.by})` : "";
        console.log(
          `${outcome.result.padEnd(9)} ${seconds.toFixed(1).padStart(5)} s  ${entry.id}${how}`,
        );
      }
    } finally {
      sandbox.remove();
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  const entries = jobs.flatMap(({ id }) => done.get(id) ?? []);
  process.exitCode = conclude(entries) ? 0 : 1;
}

await main();
