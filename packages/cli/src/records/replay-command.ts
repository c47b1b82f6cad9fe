import { type Command, Option } from "commander";
import type { ReplayCommandOptions } from "./run-replay.ts";
import { POSITION_HELP } from "./topic-position.ts";
import { withClusterOption } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { collect, wholeNumber } from "../shared/option-parsers.ts";
import { withDecodingOptions } from "../shared/schema-options.ts";

const EXAMPLES = `
Examples:
  strata replay orders                                        all records
  strata replay orders --from @-1h --json                     the last hour, as JSON lines
  strata replay orders --from @2026-01-31T00:00:00Z --to @2026-02-01T00:00:00Z
  strata replay orders --order-by time                        oldest first, across partitions
  strata replay orders --from -100                            the last 100 of each partition
  strata replay orders --partition 3 --from 100 --max 10
  strata replay orders --key order-17 --key order-18          fast if the topic has a key index
  strata replay orders --follow --print-cursor                all records, then new ones
  strata replay orders --schema-registry http://localhost:8081    Avro and Protobuf as JSON

Without --follow, the replay stops at the end that each partition had when it started. Records are
in order within each partition. An offset outside a partition's range is moved to the nearest end;
with --partition it is an error.

Without --follow, a time selects records by their timestamps, in whatever order they were stored.
The replay fails if some of them may have been deleted; --from start reads what is left.

A replay waits for open transactions in its range to end. Use --to stable to stop before them
instead.`;

/** Adds `strata replay`. */
export function addReplayCommand(program: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(program.command("replay <topic>")))
    .summary("print a range of records and exit")
    .description(
      "Prints a range of a topic's records without joining a consumer group, then exits.",
    )
    .option("--from <where>", POSITION_HELP, "start")
    .option(
      "--to <where>",
      "stop before this position: end, stable, an offset, @time, or a cursor",
      "end",
    )
    .addOption(
      new Option(
        "--follow",
        "keep printing new records, also of new partitions, until Ctrl-C",
      ).conflicts("to"),
    )
    .addOption(
      new Option(
        "--order-by <order>",
        "time merges the partitions by their timestamps (default: time if the topic has grown)",
      ).choices(["partition", "time"]),
    )
    .option("--print-cursor", "at the end, print a cursor to standard error, for a later --from")
    .option("--partition <number>", "only this partition", wholeNumber(0, 9999))
    .option("--key <key>", "only records with this key (repeatable)", collect)
    .option("--max <count>", "stop after this many records", wholeNumber(1, 1_000_000_000))
    .option("--rack <name>", "read from replicas in this rack or availability zone")
    .option("--uncommitted", "include records of open and aborted transactions")
    .option(
      "--json",
      "print one JSON object per record, with its position, time, key, value and headers",
    )
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ReplayCommandOptions, command: Command) => {
      const { parseReplay, runReplay } = await import("./run-replay.ts");
      const range = parseReplay(options);
      if (typeof range === "string") command.error(`error: ${range}`);
      context.setExitCode(await runReplay({ topic, range, options }, context));
    });
}
