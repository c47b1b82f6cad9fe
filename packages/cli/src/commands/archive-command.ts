import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import { type FormatOptions, withFormatOptions } from "./client-command.ts";

/** Options of `strata archive verify`. */
export interface ArchiveVerifyOptions extends FormatOptions {
  readonly deep?: boolean;
}

const EXAMPLES = `
Examples:
  strata archive status
  strata archive verify orders --deep`;

const STATUS_EXAMPLES = `
Examples:
  strata archive status
  strata archive status orders -o json

With a topic it shows each partition. "Local" is the size of one replica. The exit code is 10 when
something needs an operator.`;

const VERIFY_EXAMPLES = `
Examples:
  strata archive verify
  strata archive verify orders --deep

The brokers do the work, and change nothing. Without --deep they only list the objects, so they find
a missing one and no damaged one. The exit code is 10 for a missing or damaged object, and 4 when a
partition could not be checked.`;

/** Adds `strata archive`. */
export function addArchiveCommand(program: Command, context: CliContext): void {
  const archive = program
    .command("archive")
    .summary("show and check the history in the object store")
    .description("Shows and checks the records that topics keep in the object store.")
    .addHelpText("after", EXAMPLES);
  withFormatOptions(archive.command("status [topic]"))
    .description("Shows whether the brokers can use the store, what is in it, and what waits.")
    .addHelpText("after", STATUS_EXAMPLES)
    .action(async (topic: string | undefined, options: FormatOptions) => {
      const { runArchiveStatus } = await import("../archive/run-archive-status.ts");
      context.setExitCode(await runArchiveStatus(topic, options, context));
    });
  withFormatOptions(archive.command("verify [topic]"))
    .description("Checks that the store has every archived record of a topic, or of all.")
    .option("--deep", "also download every object, and compare its checksums")
    .addHelpText("after", VERIFY_EXAMPLES)
    .action(async (topic: string | undefined, options: ArchiveVerifyOptions) => {
      const { runArchiveVerify } = await import("../archive/run-archive-verify.ts");
      context.setExitCode(await runArchiveVerify(topic, options, context));
    });
}
