/**
 * Sends wrong bytes to each decoder, and to a broker process that a good client uses meanwhile:
 * `npm run lab -- fuzz [--minutes 5] [--seed N] [--target NAME] [--only decoders|live]`. There may
 * be no crash, no hang, no memory without a bound, and nothing wrong may be accepted.
 *
 * Rounds have seeds, counted up from the first that test-results/fuzz.jsonl has not for these
 * sources, so that a run that was stopped goes on; `--seed` begins elsewhere. A round that fails is
 * named with the command that runs it again. Exit code 1 when one failed.
 */
import { join } from "node:path";
import { toolOptions } from "../../scripts/tool-options.ts";
import { RunLedger } from "../run-ledger/run-ledger.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { decoderTargets } from "./decoders/index.ts";
import { callTarget, http2Target } from "./live/client-port.ts";
import { LiveBroker } from "./live/live-broker.ts";
import { httpTarget, peerTarget } from "./live/peer-port.ts";
import { type RoundResult, runRound } from "./round.ts";
import type { FuzzTarget } from "./target.ts";

interface Entry extends RoundResult {
  readonly commit: string;
}

async function main(): Promise<void> {
  const options = toolOptions({ minutes: 5, seed: Number, target: String, only: String });
  const commit = sourcesState(["packages", "lab/fuzz"]);
  const ledger = new RunLedger<Entry>(join(repositoryRoot, "test-results", "fuzz.jsonl"));
  const done = ledger.read().filter((entry) => entry.commit === commit);
  const firstSeed = options.seed ?? Math.max(0, ...done.map((entry) => entry.seed)) + 1;
  await using live = options.only === "decoders" ? undefined : await LiveBroker.start();
  const atBroker = live === undefined ? [] : liveTargets(live);
  const decoders = options.only === "live" ? [] : await decoderTargets();
  const targets = [...decoders, ...atBroker].filter(
    ({ name }) => options.target === undefined || name === options.target,
  );
  if (targets.length === 0) throw new Error(`there is no target ${options.target}`);
  console.log(`fuzzing ${targets.length} targets from seed ${firstSeed} at ${commit}`);
  const results = await runRounds(targets, { firstSeed, minutes: options.minutes }, (result) =>
    ledger.append({ commit, ...result }),
  );
  process.exitCode = conclude(results) ? 0 : 1;
}

function liveTargets(live: LiveBroker): readonly FuzzTarget[] {
  return [callTarget(live), http2Target(live), peerTarget(live), httpTarget(live)];
}

/** One round of each target in turn until the time is over; a target that failed has no more. */
async function runRounds(
  targets: readonly FuzzTarget[],
  { firstSeed, minutes }: { readonly firstSeed: number; readonly minutes: number },
  onResult: (result: RoundResult) => void,
): Promise<readonly RoundResult[]> {
  const results: RoundResult[] = [];
  const failed = new Set<string>();
  const endMs = performance.now() + minutes * 60_000;
  for (let seed = firstSeed; performance.now() < endMs; seed++) {
    for (const target of targets.filter(({ name }) => !failed.has(name))) {
      const result = await runRound(target, seed);
      onResult(result);
      results.push(result);
      if (result.failure === undefined) continue;
      failed.add(target.name);
      console.log(`FAILED ${target.name}, case ${result.failure.case}: ${result.failure.reason}`);
      console.log(
        `  again: npm run lab -- fuzz --minutes 0.01 --seed ${seed} --target "${target.name}"`,
      );
    }
    if (failed.size === targets.length) break;
  }
  return results;
}

function conclude(results: readonly RoundResult[]): boolean {
  for (const name of new Set(results.map(({ target }) => target))) {
    const own = results.filter(({ target }) => target === name);
    const cases = own.reduce((sum, result) => sum + result.cases, 0);
    const seconds = own.reduce((sum, result) => sum + result.seconds, 0);
    const failures = own.filter(({ failure }) => failure !== undefined).length;
    console.log(
      `${name}: ${own.length} rounds, ${cases} cases, ${Math.round(seconds)} s, ${failures} failed`,
    );
  }
  return results.every(({ failure }) => failure === undefined);
}

await main();
