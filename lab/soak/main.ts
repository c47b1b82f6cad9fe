/**
 * Three broker processes for an hour, one of them down, with consume streams that never read:
 * `npm run lab -- soak [--minutes 60] [--stalled 100] [--rate 300] [--bytes 1024] [--interval 30]`.
 * Prints memory, elections and lag at intervals as JSON lines, which also go to
 * test-results/soak.jsonl, and a verdict at the end. Exit code 1 when memory was not flat after
 * the warm-up of ten minutes or a leader changed.
 */
import { join } from "node:path";
import { toolOptions } from "../../scripts/tool-options.ts";
import { RunLedger } from "../run-ledger/run-ledger.ts";
import { sourcesState } from "../run-ledger/sources-state.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { type SoakOptions, type SoakSample, type SoakVerdict, soak } from "./soak.ts";

type Line =
  | ({ readonly commit: string; readonly started: string; readonly node: string } & SoakOptions)
  | SoakSample
  | SoakVerdict;

async function main(): Promise<void> {
  const { minutes, interval, stalled, rate, bytes } = toolOptions({
    minutes: 60,
    interval: 30,
    stalled: 100,
    rate: 300,
    bytes: 1024,
  });
  const options: SoakOptions = {
    minutes,
    intervalSeconds: interval,
    stalledCount: stalled,
    recordsPerSecond: rate,
    valueBytes: bytes,
  };
  const ledger = new RunLedger<Line>(join(repositoryRoot, "test-results", "soak.jsonl"));
  const say = (line: Line): void => {
    ledger.append(line);
    console.log(JSON.stringify(line));
  };
  const commit = sourcesState(["packages"]);
  say({ commit, started: new Date().toISOString(), node: process.version, ...options });
  const verdict = await soak(options, say);
  say(verdict);
  process.exitCode = verdict.passed ? 0 : 1;
}

await main();
