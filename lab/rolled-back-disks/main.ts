/**
 * Rolls the disks of whole brokers back in simulated time, with and without a running witness:
 * `npm run lab -- rolled-back-disks [--seeds N] [--from S] [--story TEXT] [--failures N] [--fresh]`.
 * Exit code 1 when a witness does not prevent a loss, a log forks, a deleted key returns, or a
 * contradiction is not logged or its files go. An interrupted run continues from
 * test-results/rolled-back-disks.jsonl, unless it is `--fresh`.
 */
import { join } from "node:path";
import { toolOptions } from "../../scripts/tool-options.ts";
import { runRollback, storyOf } from "../../test/kit/simulation/rollback/rollback-run.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { RunLedger } from "../run-ledger/run-ledger.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";

interface PassedSeed {
  readonly sources: string;
  readonly seed: number;
  readonly outcome: string;
  readonly processorMs: number;
}

const options = toolOptions({ seeds: 2_000, from: 1, story: "", failures: 1, fresh: false });
const sources = options.fresh ? "fresh" : sourcesState(["packages", "test/simulated"]);
const ledger = new RunLedger<PassedSeed>(
  join(repositoryRoot, "test-results", "rolled-back-disks.jsonl"),
);
const earlier = new Map(
  ledger.read().flatMap((line) => (line.sources === sources ? [[line.seed, line] as const] : [])),
);

async function run(seed: number): Promise<PassedSeed> {
  const before = process.cpuUsage();
  const outcome = await runRollback(seed);
  const { user, system } = process.cpuUsage(before);
  const passed = { sources, seed, outcome, processorMs: Math.round((user + system) / 1_000) };
  ledger.append(passed);
  return passed;
}

const counts = new Map<string, number>();
const total = { passed: 0, failed: 0, processorMs: 0 };
for (
  let seed = options.from;
  seed < options.from + options.seeds && total.failed < options.failures;
  seed++
) {
  if (!storyOf(seed).includes(options.story)) continue;
  try {
    const { outcome, processorMs } =
      (options.fresh ? undefined : earlier.get(seed)) ?? (await run(seed));
    const line = `${storyOf(seed)}: ${outcome}`;
    counts.set(line, (counts.get(line) ?? 0) + 1);
    total.passed++;
    total.processorMs += processorMs;
  } catch (error) {
    console.error(
      `${String(error)}\nrepeat: npm run lab -- rolled-back-disks --seeds 1 --from ${seed}`,
    );
    total.failed++;
  }
}
for (const line of [...counts.keys()].toSorted())
  console.log(`${String(counts.get(line)).padStart(5)}  ${line}`);
console.log(
  `${total.passed} passed in ${Math.round(total.processorMs / 1_000)} s of processor time, ${total.failed} failed`,
);
process.exitCode = total.failed > 0 ? 1 : 0;
