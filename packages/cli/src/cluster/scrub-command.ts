import type { Command } from "commander";
import { withFormatOptions } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { addBrokers } from "../shared/option-parsers.ts";
import type { ClusterScrubOptions } from "./cluster-scrub.ts";

/** Adds `strata cluster scrub`. */
export function addScrub(cluster: Command, context: CliContext): void {
  withFormatOptions(cluster.command("scrub"))
    .description("Shows or starts the brokers' verification of their files, and what it repaired.")
    .argument("[broker...]", "ids of the brokers; omit them for all", addBrokers)
    .option("--now", "start a pass now")
    .option("--wait", "start a pass now, and show its progress until it is complete")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster scrub
  strata cluster scrub --wait
  strata cluster scrub 2 --now

Each broker reads all its partitions once a week (scrub.interval.ms), and repairs damaged ranges
from another replica or the archive. A pass that is already running continues instead of starting
again. Ctrl-C stops waiting but does not end the pass.

Exits with code 10 if a range is still damaged or a broker does not answer. With --wait it also does
so if a replica could not be verified.`,
    )
    .action(async (brokers: readonly number[], options: ClusterScrubOptions) => {
      const { runScrub } = await import("./cluster-scrub.ts");
      context.setExitCode(await runScrub(brokers, options, context));
    });
}
