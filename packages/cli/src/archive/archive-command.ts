import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  dryRunOption,
  type FormatOptions,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { ArchiveReplaceOptions } from "./run-archive-replace.ts";
import type { ArchiveVerifyOptions } from "./run-archive-verify.ts";

const EXAMPLES = `
Examples:
  strata archive status
  strata archive verify orders --deep`;

const STATUS_EXAMPLES = `
Examples:
  strata archive status
  strata archive status orders -o json

If you name a topic, the command lists its partitions. "Local" is the size of one replica on disk.
Exits with code 10 if a problem needs your attention.`;

const VERIFY_EXAMPLES = `
Examples:
  strata archive verify
  strata archive verify orders --deep

The brokers run the check and change nothing. Without --deep they only list the objects, which finds
missing objects but not damaged ones. Exits with code 10 if an object is missing or damaged, and
with code 4 if a partition could not be checked.`;

const REPLACE_EXAMPLES = `
Examples:
  strata archive replace              preview
  strata archive replace --execute

First create an empty bucket, and configure it on every broker. Records that are still on a broker's
disk are uploaded again. The others are gone, and you cannot undo that. If the old store is only
down, wait for it instead. The command is safe to repeat.`;

/** Adds `strata archive`. */
export function addArchiveCommand(program: Command, context: CliContext): void {
  const archive = program
    .command("archive")
    .summary("inspect, verify and replace tiered storage")
    .description(
      "Inspects, verifies and replaces the archive: the records that topics keep in tiered storage.",
    )
    .addHelpText("after", EXAMPLES);
  withFormatOptions(archive.command("status [topic]"))
    .description(
      "Shows whether the brokers can reach the object store, what is archived, and what is " +
        "waiting for upload.",
    )
    .addHelpText("after", STATUS_EXAMPLES)
    .action(async (topic: string | undefined, options: FormatOptions) => {
      const { runArchiveStatus } = await import("./run-archive-status.ts");
      context.setExitCode(await runArchiveStatus(topic, options, context));
    });
  withFormatOptions(archive.command("verify [topic]"))
    .description(
      "Checks that the object store has every archived record of one topic, or of all topics.",
    )
    .option("--deep", "also download every object and verify its checksums")
    .addHelpText("after", VERIFY_EXAMPLES)
    .action(async (topic: string | undefined, options: ArchiveVerifyOptions) => {
      const { runArchiveVerify } = await import("./run-archive-verify.ts");
      context.setExitCode(await runArchiveVerify(topic, options, context));
    });
  withFormatOptions(destructive(archive.command("replace"), context))
    .description(
      "Lets the cluster continue with an empty object store after the old one was lost. Without " +
        "--execute it only shows which offsets are gone.",
    )
    .option("--execute", "give up the lost store and the records that only it had")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", REPLACE_EXAMPLES)
    .action(async (options: ArchiveReplaceOptions) => {
      const { runArchiveReplace } = await import("./run-archive-replace.ts");
      await runArchiveReplace(options, context);
    });
}
