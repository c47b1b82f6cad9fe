import type { Command } from "commander";
import type { ConsumeCommandOptions } from "./run-consume.ts";
import { POSITION_HELP } from "./topic-position.ts";
import { withClusterOption } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { wholeNumber } from "../shared/option-parsers.ts";
import { withDecodingOptions } from "../shared/schema-options.ts";

const EXAMPLES = `
Examples:
  strata consume orders                                   new records, until Ctrl-C
  strata consume orders --from start --max 10 --json
  strata consume orders --from -10                        last ten per partition, then new ones
  strata consume orders --from @-15m
  strata consume orders --group billing                   join a group and commit offsets

Without --group, an offset outside a partition's range is moved to the nearest end. With --group,
--from must be start or end, and applies only to a topic that the group has not read yet. Each
record is committed after it is printed, and the command fails at records that were deleted unread.

Records in an open transaction, and all records after them, appear once the transaction ends. If
that takes a while, the command tells you which transaction it is waiting for.`;

/** Adds `strata consume`. */
export function addConsumeCommand(program: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(program.command("consume <topic>")))
    .summary("print records as they arrive")
    .description(
      "Prints the records of a topic as they arrive, alone or as a member of a consumer group.",
    )
    .option("--group <name>", "join this consumer group")
    .option("--from <where>", `${POSITION_HELP} (default: end, or start with --group)`)
    .option("--max <count>", "stop after this many records", wholeNumber(1, 1_000_000_000))
    .option("--rack <name>", "read from replicas in this rack or availability zone")
    .option("--uncommitted", "include records of open and aborted transactions")
    .option(
      "--json",
      "print one JSON object per record, with its position, time, key, value and headers",
    )
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ConsumeCommandOptions, command: Command) => {
      const { parseStart, runConsume } = await import("./run-consume.ts");
      const start = parseStart(options);
      if (typeof start === "string") command.error(`error: ${start}`);
      context.setExitCode(await runConsume({ topic, start, options }, context));
    });
}
