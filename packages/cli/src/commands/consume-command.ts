import type { Command } from "commander";
import { POSITION_HELP } from "../records/topic-position.ts";
import { type ConnectionOptions, withClusterOption } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { wholeNumber } from "./option-parsers.ts";
import { withDecodingOptions } from "./schema-options.ts";

/** Options of `strata consume`. */
export interface ConsumeCommandOptions extends ConnectionOptions {
  readonly group?: string;
  readonly from: string;
  readonly max?: number;
  readonly uncommitted?: boolean;
  readonly json?: boolean;
}

const EXAMPLES = `
Examples:
  strata consume orders                                   new records, until Ctrl-C
  strata consume orders --from start --max 10 --json
  strata consume orders --from -10                        ten of each partition, then new ones
  strata consume orders --from @-15m
  strata consume orders --group billing --from start      shares the partitions, commits offsets

An offset outside of a partition becomes its nearest end. In a group, --from applies to partitions
without a committed offset, and is start or end. A record is committed after it was printed.
Records of a transaction, and all that follow them, appear once it has ended; a longer wait names it.`;

/** Adds `strata consume`. */
export function addConsumeCommand(program: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(program.command("consume <topic>")))
    .summary("print records as they arrive")
    .description("Prints the records of a topic as they arrive, alone or as a member of a group.")
    .option("--group <name>", "join this consumer group")
    .option("--from <where>", POSITION_HELP, "end")
    .option("--max <count>", "end after this many records", wholeNumber(1, 1_000_000_000))
    .option("--uncommitted", "also the records of open and aborted transactions")
    .option("--json", "one JSON object a line: where, when, key, value, headers")
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ConsumeCommandOptions, command: Command) => {
      const { parseStart, runConsume } = await import("../records/run-consume.ts");
      const start = parseStart(options);
      if (typeof start === "string") command.error(`error: ${start}`);
      context.setExitCode(await runConsume({ topic, start, options }, context));
    });
}
