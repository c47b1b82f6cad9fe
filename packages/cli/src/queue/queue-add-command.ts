import { QUEUE_SETTING } from "@stratalog/base";
import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { withClusterOption } from "../shared/client-command.ts";
import { duration, wholeNumber } from "../shared/option-parsers.ts";
import { withInputOptions } from "../records/produce-command.ts";
import { moment, withQueueTopic, YEAR_MS } from "./queue-options.ts";
import type { QueueAddOptions } from "./run-queue-add.ts";

const EXAMPLES = `
Examples:
  echo ann@example.com | strata queue add mail
  echo '{"order":17}' | strata queue add refunds --key-field order --priority 9
  strata queue add reminders --file due.csv --csv --at 2027-01-31T09:00
  echo ping | strata queue add checks --delay 10m
  echo invoice-17 | strata queue add mail --attempts 10 --backoff 30s

Each line becomes one job. See "strata produce --help" for the input formats. A delay starts when
the line is read. A time without a time zone is local time.

Pass the output of --print-address to "strata queue wait" or "strata queue result". With several
partitions, the addresses may be in another order than the lines.`;

/** Adds the options that override a queue's retry settings for new jobs. */
export function withJobRetryOptions(command: Command): Command {
  return command
    .option(
      "--attempts <count>",
      "number of attempts before a job is dead (default: the queue's)",
      wholeNumber(1, QUEUE_SETTING.attempts.range.max),
    )
    .option(
      "--backoff <duration>",
      "delay after a job's first failure (default: the queue's)",
      duration(YEAR_MS, 0),
    );
}

/** Adds `strata queue add`. */
export function addQueueAdd(queue: Command, context: CliContext): void {
  const at = new Option(
    "--at <time>",
    "do not run the jobs before this time, such as 2027-01-31T09:00",
  );
  const add = withClusterOption(queue.command("add <queue>"))
    .description("Adds each line of standard input, or of a file, to a queue as a job.")
    .option("--delay <duration>", "delay the jobs by this long, such as 10m", duration(YEAR_MS, 0))
    .addOption(at.argParser(moment).conflicts("delay"))
    .option(
      "--priority <number>",
      "priority from 0 to 9; higher runs first (default: 4)",
      wholeNumber(0, 9),
    )
    .option("--print-address", "print each job's address on standard output, once it is stored");
  withQueueTopic(withInputOptions(withJobRetryOptions(add)))
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, options: QueueAddOptions) => {
      const { runQueueAdd } = await import("./run-queue-add.ts");
      context.setExitCode(await runQueueAdd(name, options, context));
    });
}
