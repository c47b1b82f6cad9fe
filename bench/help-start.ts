/**
 * How long `strata --help` takes beyond an empty Node program: `npm run bench -- help-start [--runs N]`.
 * The two alternate, so that whatever else the machine does falls on both.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { toolOptions } from "../scripts/tool-options.ts";
import { median } from "../test/kit/observers/statistics.ts";

const STRATA = join(import.meta.dirname, "../packages/cli/bin/strata.js");

/** Milliseconds of one whole process. */
function timeOf(args: readonly string[]): number {
  const startMs = performance.now();
  const { status } = spawnSync(process.execPath, args, { stdio: "ignore" });
  if (status !== 0) throw new Error(`node ${args.join(" ")} ended with ${status}`);
  return performance.now() - startMs;
}

const { runs } = toolOptions({ runs: 15 });
const bare: number[] = [];
const help: number[] = [];
for (let run = 0; run < runs; run++) {
  bare.push(timeOf(["-e", ""]));
  help.push(timeOf([STRATA, "--help"]));
}
const bareMs = median(bare);
const helpMs = median(help);
process.stdout.write(
  `bare Node ${bareMs.toFixed(0)} ms, strata --help ${helpMs.toFixed(0)} ms: ` +
    `${(helpMs - bareMs).toFixed(0)} ms beyond (medians of ${bare.length} runs, alternating)\n`,
);
