import { type Command, Option } from "commander";
import {
  type ConnectionOptions,
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { wholeNumber } from "./option-parsers.ts";
import { withDecodingOptions } from "./schema-options.ts";

export type DlqListOptions = FormatOptions;

/** Options of `strata dlq show`. */
export interface DlqShowOptions extends ConnectionOptions {
  readonly all?: boolean;
  readonly max?: number;
  readonly json?: boolean;
}

/** Options of `strata dlq redrive`. */
export interface DlqRedriveOptions extends FormatOptions {
  readonly max?: number;
  readonly dryRun?: boolean;
  readonly indexed?: "skip" | "append";
}

const COUNT_MAX = 1_000_000_000;

/** Adds `strata dlq`. */
export function addDlqCommand(program: Command, context: CliContext): void {
  const dlq = program.command("dlq");
  dlq.summary("show dead letters, send them back");
  dlq.description(
    "Shows dead letters, which are records that a handler failed to process, and sends them back.",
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
      "Lists dead-letter topics (those whose names end in .dlq, or those named), and queues with dead jobs.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata dlq list
  strata dlq list orders.dlq failed-payments -o json

The dead letters of a queue stay in it: "strata queue peek --state dead" shows them, and
"strata queue revive" sends them back.`,
    )
    .action(async (topics: readonly string[], options: DlqListOptions) => {
      const { runDlqList } = await import("../dlq/run-dlq.ts");
      await runDlqList(topics, options, context);
    });
}

function addShow(dlq: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(dlq.command("show <topic>")))
    .description("Prints dead letters: the record, its origin and the failure.")
    .option("--all", "also those that were redriven")
    .option("--max <count>", "end after this many", wholeNumber(1, COUNT_MAX))
    .option("--json", "one JSON object a line")
    .addHelpText(
      "after",
      `
Examples:
  strata dlq show orders.dlq
  strata dlq show orders.dlq --all --max 10 --json`,
    )
    .action(async (topic: string, options: DlqShowOptions) => {
      const { runDlqShow } = await import("../dlq/run-dlq.ts");
      await runDlqShow(topic, options, context);
    });
}

function addRedrive(dlq: Command, context: CliContext): void {
  withFormatOptions(dlq.command("redrive <topic>"))
    .description("Sends dead letters back to their original partitions, unchanged.")
    .option("--dry-run", "only count them by original topic")
    .option("--max <count>", "send no more than this many", wholeNumber(1, COUNT_MAX))
    .addOption(
      new Option("--indexed <action>", "for letters of a topic with a key index").choices([
        "skip",
        "append",
      ]),
    )
    .addHelpText(
      "after",
      `
Examples:
  strata dlq redrive orders.dlq --dry-run                    what it would send
  strata dlq redrive orders.dlq                              sends it
  strata dlq redrive orders.dlq --max 100 -o json

Progress is committed for the group <topic>.redrive: an interrupted redrive continues where it
stopped, and sends at most 100 records twice after a crash. It ends with the last record that the
topic had at its start. The cluster deletes that group when no redrive has run for
offsets.retention.ms, a week by default: the next one starts at the oldest dead letter again. Check
with --dry-run first.

In a topic with a key index, a letter that is sent back is a second event of its key, so the redrive
stops before such a letter. "--indexed skip" counts those letters as done without sending them, and
"--indexed append" sends them all the same.`,
    )
    .action(async (topic: string, options: DlqRedriveOptions) => {
      const { runDlqRedrive } = await import("../dlq/run-dlq.ts");
      context.setExitCode(await runDlqRedrive(topic, options, context));
    });
}
