import { type Command, Option } from "commander";
import { withOutputOption } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { collect } from "../shared/option-parsers.ts";
import type { LogExportOptions, LogReportOptions } from "./run-log.ts";

/** Adds `strata log`, which reads the data directory of a broker that is stopped. */
export function addLogCommand(program: Command, context: CliContext): void {
  const log = program
    .command("log")
    .summary("read a stopped broker's data directory")
    .description("Reads the data directory of a stopped broker without changing it.")
    .addHelpText(
      "after",
      `
Examples:
  strata log inspect .stratalog/broker-1
  strata log verify .stratalog/broker-1
  strata log export .stratalog/broker-1 > records.jsonl`,
    );
  addReport(log, context, {
    name: "inspect",
    description: "Shows the directory's Raft groups, segments, indexes and write-ahead log.",
    load: async () => (await import("./run-log.ts")).runInspect,
  });
  addReport(log, context, {
    name: "verify",
    description:
      "Verifies every checksum and invariant, and exits with code 1 if anything is wrong.",
    load: async () => (await import("./run-log.ts")).runVerify,
  });
  log
    .command("export <directory>")
    .description("Prints the records in the segments, one JSON object per line.")
    .option("--topic <topic>", "only this topic (repeatable)", collect)
    .option("--set-aside", "read only the files left by replicas that were moved or replaced")
    .addOption(
      new Option(
        "--kept",
        "read only the files kept after a rollback or a recovery; the broker may be running",
      ).conflicts("setAside"),
    )
    .option(
      "--undecided",
      "print only the records of transactions whose outcome is not in the files",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata log export .stratalog/broker-1 > records.jsonl
  strata log export .stratalog/broker-1 --topic orders | strata produce copy --json --keep-time-order

A partition that has moved to another broker is read from its old files, for as long as this broker
keeps them.

The export continues after damage, names the missing offsets, and exits with code 1. It leaves out
the transactions of a damaged partition whose outcome is unknown.

After a crash, the newest records may be only in the write-ahead log, which is not exported. Start
the broker and stop it cleanly first.`,
    )
    .action(async (directory: string, options: LogExportOptions) => {
      const { runExport } = await import("./run-log.ts");
      context.setExitCode(await runExport(directory, options, context));
    });
}

/** A subcommand that reads a whole directory and prints a report. */
function addReport(
  log: Command,
  context: CliContext,
  report: {
    readonly name: string;
    readonly description: string;
    readonly load: () => Promise<
      (directory: string, options: LogReportOptions, context: CliContext) => Promise<number>
    >;
  },
): void {
  const { name, description, load } = report;
  withOutputOption(log.command(`${name} <directory>`))
    .description(description)
    .addHelpText(
      "after",
      `
Examples:
  strata log ${name} .stratalog/broker-1
  strata log ${name} .stratalog/broker-1 -o json`,
    )
    .action(async (directory: string, options: LogReportOptions) => {
      const run = await load();
      context.setExitCode(await run(directory, options, context));
    });
}
