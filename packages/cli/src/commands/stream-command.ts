import { type Command, InvalidArgumentError } from "commander";
import type { CliContext } from "./cli-context.ts";
import {
  type ConnectionOptions,
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "./client-command.ts";
import { collectPairs, encodingName, messageId, wholeNumber } from "./option-parsers.ts";
import { withDecodingOptions } from "./schema-options.ts";

/** A key of a topic. */
export interface Entity {
  readonly topic: string;
  readonly key: string;
}

/** Options of `strata stream read`, and `--json` of `last`. */
export interface StreamReadOptions extends ConnectionOptions {
  readonly backwards?: boolean;
  readonly from?: number;
  readonly max?: number;
  readonly json?: boolean;
}

/** Options of `strata stream append`. */
export interface StreamAppendOptions extends FormatOptions {
  readonly expect: number | "none" | "some" | "any";
  readonly id?: string;
  readonly file?: string;
  readonly encoding?: string;
  readonly raw?: boolean;
  readonly header?: readonly (readonly [string, string])[];
}

const JSON_HELP = "one JSON object a line: where, when, key, value, headers";

const EXAMPLES = `
Examples:
  strata topic create orders -c index.keys=true
  strata stream append orders order-17 '{"type":"Placed"}' --expect none
  strata stream read orders order-17

A key's revision is the offset of its newest event, so revisions grow with gaps.`;

const READ_EXAMPLES = `
Examples:
  strata stream read orders order-17
  strata stream read orders order-17 --backwards --max 20
  strata stream read orders order-17 --from 4711 --json

It prints everything that was acknowledged before, deletions included, as "strata replay" does. The
key's revision goes to standard error; with --json each event has its own in "offset".`;

const LAST_EXAMPLES = `
Examples:
  strata stream last orders order-17
  strata stream last orders order-17 --json | jq -r .offset        its revision

Exit code 3 when the key has no events, or was deleted.`;

const APPEND_EXAMPLES = `
Examples:
  strata stream append orders order-17 '{"type":"Placed"}' --expect none
  strata stream append orders order-17 --expect 4711 < events.jsonl
  strata stream append orders order-17 '{"type":"Paid"}' --id payment-88

Each argument is one event; without any, each line of the input that is not blank, or each JSON
object if the input is indented. Broken JSON is refused, and so is other text for a key whose events
are JSON.

It prints the new revision. Exit code 6 when the key is not at the expected one. --expect needs
index.keys=true on the topic, and --id needs message.id.window.ms.`;

/** Adds `strata stream`. */
export function addStreamCommand(program: Command, context: CliContext): void {
  const stream = program
    .command("stream")
    .summary("read and append the events of one key")
    .description("Reads and appends the events of one key, in a topic with a key index.")
    .addHelpText("after", EXAMPLES);
  addRead(stream, context);
  addLast(stream, context);
  addAppend(stream, context);
}

function addRead(stream: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(stream.command("read <topic> <key>")))
    .description("Prints the events of a key, and ends.")
    .option("--backwards", "the newest event first")
    .option("--from <revision>", "begin with this one", wholeNumber(0, Number.MAX_SAFE_INTEGER))
    .option("--max <count>", "end after this many events", wholeNumber(1, 1_000_000_000))
    .option("--json", JSON_HELP)
    .addHelpText("after", READ_EXAMPLES)
    .action(async (topic: string, key: string, options: StreamReadOptions) => {
      const { runStreamRead } = await import("../stream/run-stream-read.ts");
      context.setExitCode(await runStreamRead({ topic, key }, options, context));
    });
}

function addLast(stream: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(stream.command("last <topic> <key>")))
    .description("Prints the newest event of a key.")
    .option("--json", JSON_HELP)
    .addHelpText("after", LAST_EXAMPLES)
    .action(async (topic: string, key: string, options: StreamReadOptions) => {
      const { runStreamLast } = await import("../stream/run-stream-read.ts");
      context.setExitCode(await runStreamLast({ topic, key }, options, context));
    });
}

function addAppend(stream: Command, context: CliContext): void {
  const append = withFormatOptions(stream.command("append <topic> <key> [events...]"));
  append
    .description("Appends events to a key, all or none.")
    .option("--expect <revision>", "only at this revision, or none, some or any", expected, "any")
    .option("--id <text>", "a message id; nothing is stored if the topic has it", messageId)
    .option("--header <name=value>", "a header of each event; may be given again", collectPairs)
    .option("--file <file>", "read this instead of standard input")
    .option("--encoding <name>", "encoding of the input, such as windows-1252", encodingName)
    .option("--raw", "store each argument or line as it is, also if it is not JSON")
    .addHelpText("after", APPEND_EXAMPLES)
    .action(async (topic: string, key: string, events: string[], options: StreamAppendOptions) => {
      if (events.length > 0 && (options.file ?? options.encoding) !== undefined) {
        append.error("error: --file and --encoding cannot be used with events as arguments");
      }
      if (events.includes("")) append.error("error: an event is empty");
      const { runStreamAppend } = await import("../stream/run-stream-append.ts");
      context.setExitCode(await runStreamAppend({ topic, key, events }, options, context));
    });
}

function expected(text: string): StreamAppendOptions["expect"] {
  if (text === "none" || text === "some" || text === "any") return text;
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new InvalidArgumentError("Write a revision, such as 4711, or none, some or any.");
}
