import { type Command, Option } from "commander";
import {
  acceptLossOption,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { wholeNumber } from "../shared/option-parsers.ts";
import { withDecodingOptions } from "../shared/schema-options.ts";
import type { DlqListOptions, DlqRedriveOptions, DlqShowOptions } from "./run-dlq.ts";

const COUNT_MAX = 1_000_000_000;

/** Adds `strata dlq`. */
export function addDlqCommand(program: Command, context: CliContext): void {
  const dlq = program.command("dlq");
  dlq.summary("inspect and redrive dead-letter topics");
  dlq.description(
    "Works with dead-letter queues: topics that hold the records which a handler failed to " +
      "process.",
  );
  dlq.addHelpText(
    "after",
    `
Examples:
  strata dlq list
  strata dlq show orders.dlq
  strata dlq redrive orders.dlq --dry-run`,
  );
  addList(dlq, context);
  addShow(dlq, context);
  addRedrive(dlq, context);
}

function addList(dlq: Command, context: CliContext): void {
  withFormatOptions(dlq.command("list [topics...]"))
    .description(
      "Lists dead-letter topics, and queues that have dead jobs. By default it lists the " +
        "topics whose names end in .dlq.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata dlq list
  strata dlq list orders.dlq failed-payments -o json

A queue keeps its own dead jobs. Use "strata queue peek --state dead" to see them, and "strata queue
revive" to retry them.`,
    )
    .action(async (topics: readonly string[], options: DlqListOptions) => {
      const { runDlqList } = await import("./run-dlq.ts");
      await runDlqList(topics, options, context);
    });
}

function addShow(dlq: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(dlq.command("show <topic>")))
    .description("Prints each dead letter with its origin and the error that caused it.")
    .option("--all", "include dead letters that were already redriven")
    .option("--max <count>", "stop after this many dead letters", wholeNumber(1, COUNT_MAX))
    .option("--stack", "print the stack trace and causes of each error, as --json always does")
    .option("--json", "print one JSON object per line")
    .addHelpText(
      "after",
      `
Examples:
  strata dlq show orders.dlq
  strata dlq show orders.dlq --all --max 10 --json`,
    )
    .action(async (topic: string, options: DlqShowOptions) => {
      const { runDlqShow } = await import("./run-dlq.ts");
      await runDlqShow(topic, options, context);
    });
}

function addRedrive(dlq: Command, context: CliContext): void {
  withFormatOptions(dlq.command("redrive <topic>"))
    .description("Sends dead letters back to their original partitions, unchanged.")
    .option("--dry-run", "count the dead letters by original topic without sending them")
    .option("--max <count>", "send at most this many dead letters", wholeNumber(1, COUNT_MAX))
    .option("--new-timestamp", "give each record the present time instead of its old timestamp")
    .option("--all-readers", "send them even if other groups, queues or streams get the copies too")
    .addOption(
      new Option(
        "--indexed <action>",
        "mark dead letters from a topic that has a key index as done, without sending them",
      ).choices(["skip"]),
    )
    .addOption(acceptLossOption())
    .addHelpText(
      "after",
      `
Examples:
  strata dlq redrive orders.dlq --dry-run                    preview
  strata dlq redrive orders.dlq                              send them back
  strata dlq redrive orders.dlq --max 100 -o json

Each dead letter goes back once, also after a crash, or while other redrives run. The copies and the
progress of the group <topic>.redrive are stored in one transaction. Only a topic with a key index
takes none, and can get copies twice. Dead letters that arrive while the command runs are left for
the next redrive.

If the brokers set offsets.retention.ms and no redrive runs for that long, they delete that group,
and the next redrive starts again from the oldest dead letter. Check with --dry-run first.

Use --new-timestamp if the topic is read in time order. With its old timestamp, a record comes
earlier in a rebuild than it did live. The header redrive.original.timestamp then has the old one.

Every reader of a topic gets a record that is sent back, even with deduplication. So the command
stops before a dead letter if another group or a queue reads its topic, or if that has a key index.
Handle such letters with a consumer of the dead-letter topic, or pass --all-readers.

In a compacted topic, or a queue with unique keys, a record that is sent back replaces the newer one
of its key. The command asks before it sends the first such record. Without a terminal, it needs --yes.`,
    )
    .action(async (topic: string, options: DlqRedriveOptions) => {
      const { runDlqRedrive } = await import("./run-dlq.ts");
      context.setExitCode(await runDlqRedrive(topic, options, context));
    });
}
