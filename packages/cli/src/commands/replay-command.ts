import type { Command } from "commander";
import { POSITION_HELP } from "../records/topic-position.ts";
import { type ConnectionOptions, withClusterOption } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { collect, wholeNumber } from "./option-parsers.ts";
import { withDecodingOptions } from "./schema-options.ts";

/** Options of `strata replay`. */
export interface ReplayCommandOptions extends ConnectionOptions {
  readonly from: string;
  readonly to: string;
  readonly partition?: number;
  readonly key?: readonly string[];
  readonly max?: number;
  readonly uncommitted?: boolean;
  readonly json?: boolean;
}

const EXAMPLES = `
Examples:
  strata replay orders                                        everything, then it ends
  strata replay orders --from @-1h --json                     the last hour, one JSON object a line
  strata replay orders --from @2026-01-31T00:00:00Z --to @2026-02-01T00:00:00Z
  strata replay orders --from -100                            the last hundred of each partition
  strata replay orders --partition 3 --from 100 --max 10
  strata replay orders --key order-17 --key order-18          quick where the topic has a key index
  strata replay orders --schema-registry http://localhost:8081    Avro and Protobuf as JSON

The end of each partition is fixed when the replay starts. Order holds within a partition. An offset
outside of a partition becomes its nearest end; with --partition it is an error. A replay waits for
the transactions that are open before its end; --to stable ends before them.`;

/** Adds `strata replay`. */
export function addReplayCommand(program: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(program.command("replay <topic>")))
    .summary("print the records of a topic, and end")
    .description("Prints the records of a topic in a range, without a group, and ends.")
    .option("--from <where>", POSITION_HELP, "start")
    .option("--to <where>", "end, stable, an offset, or @time; exclusive", "end")
    .option("--partition <number>", "only this partition", wholeNumber(0, 9999))
    .option("--key <key>", "only records with this key; may be given again", collect)
    .option("--max <count>", "end after this many records", wholeNumber(1, 1_000_000_000))
    .option("--uncommitted", "also the records of open and aborted transactions")
    .option("--json", "one JSON object a line: where, when, key, value, headers")
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ReplayCommandOptions, command: Command) => {
      const { parseReplay, runReplay } = await import("../records/run-replay.ts");
      const range = parseReplay(options);
      if (typeof range === "string") command.error(`error: ${range}`);
      context.setExitCode(await runReplay({ topic, range, options }, context));
    });
}
