import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import {
  collectPairs,
  encodingName,
  expectedRevision,
  messageId,
  wholeNumber,
} from "../shared/option-parsers.ts";
import { withDecodingOptions } from "../shared/schema-options.ts";
import type { StreamAppendOptions } from "./run-stream-append.ts";
import type { StreamListOptions } from "./run-stream-list.ts";
import type { StreamReadOptions } from "./run-stream-read.ts";
import { addStreamDeletion } from "./stream-delete-commands.ts";

const JSON_HELP =
  "print one JSON object per record, with its position, time, key, value and headers";

const EXAMPLES = `
Examples:
  strata topic create orders -c index.keys=true
  strata stream append orders order-17 '{"type":"Placed"}' --expect none
  strata stream read orders order-17
  strata stream list orders

A key's revision is the offset of its newest event, so revisions increase but are not consecutive.`;

const LIST_EXAMPLES = `
Examples:
  strata stream list orders
  strata stream list orders --prefix order- --max 20
  strata stream list orders --json | jq -r .key

Each line has a key, its revision and the time of its newest event, with tabs between. Deleted keys
are left out. The partitions come one after the other, and in each the most recently changed key
comes first. Control characters are printed as escapes and binary keys as hex, so use --json to get
exact keys. For a compacted topic, use "strata replay" instead.`;

const READ_EXAMPLES = `
Examples:
  strata stream read orders order-17
  strata stream read orders order-17 --backwards --max 20
  strata stream read orders order-17 --from 4711 --json

Like "strata replay", the command prints every event acknowledged before it started, including
deletions. The key's revision is printed on standard error. With --json, each event's revision is in
its "offset" field.`;

const LAST_EXAMPLES = `
Examples:
  strata stream last orders order-17
  strata stream last orders order-17 --json | jq -r .offset        print the revision

Exits with code 3 if the key has no events or was deleted.`;

const APPEND_EXAMPLES = `
Examples:
  strata stream append orders order-17 '{"type":"Placed"}' --expect none
  strata stream append orders order-17 --expect 4711 < events.jsonl
  strata stream append orders order-17 '{"type":"Paid"}' --id payment-88

Each argument is one event. Without arguments, each non-blank input line is one event, or each JSON
object if the input is pretty-printed. Malformed JSON is refused, and so is plain text for a key
whose events are JSON.

The command prints the new revision. --expect provides optimistic concurrency: if the key is not at
the expected revision, the command exits with code 6. The topic needs index.keys=true for --expect,
and message.id.window.ms for --id.`;

const ACCEPT_LOSS_EXAMPLES = `
Examples:
  strata stream accept-loss orders

Once the first records of a partition are gone, its keys may lack events, so reads by key and
conditional appends fail. After this command they work with the events that are left. It deletes
nothing, and stores each partition's first offset in the topic's accepted.start.offsets. A later
loss makes the calls fail again.`;

/** Adds `strata stream`. */
export function addStreamCommand(program: Command, context: CliContext): void {
  const stream = program
    .command("stream")
    .summary("list keys, and read and append their events")
    .description("Lists the keys of a topic with a key index, and reads and appends their events.")
    .addHelpText("after", EXAMPLES);
  addList(stream, context);
  addRead(stream, context);
  addLast(stream, context);
  addAppend(stream, context);
  addStreamDeletion(stream, context);
  addAcceptLoss(stream, context);
}

function addAcceptLoss(stream: Command, context: CliContext): void {
  withFormatOptions(stream.command("accept-loss <topic>"))
    .description("Serves the keys of a topic again after its first records were removed.")
    .addHelpText("after", ACCEPT_LOSS_EXAMPLES)
    .action(async (topic: string, options: FormatOptions) => {
      const { runAcceptLoss } = await import("./run-accept-loss.ts");
      context.setExitCode(await runAcceptLoss(topic, options, context));
    });
}

function addList(stream: Command, context: CliContext): void {
  withClusterOption(stream.command("list <topic>"))
    .description("Prints the keys (entities) that have events, then exits.")
    .option("--prefix <text>", "print only the keys that start with this text")
    .option("--max <count>", "stop after this many keys", wholeNumber(1, 1_000_000_000))
    .option("--from <cursor>", "continue where an earlier run with --max stopped")
    .option("--json", "print one JSON object per key, with its revision and timestamp")
    .addHelpText("after", LIST_EXAMPLES)
    .action(async (topic: string, options: StreamListOptions) => {
      const { runStreamList } = await import("./run-stream-list.ts");
      context.setExitCode(await runStreamList(topic, options, context));
    });
}

function addRead(stream: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(stream.command("read <topic> <key>")))
    .description("Prints the events of a key, then exits.")
    .option("--backwards", "print the newest event first")
    .option("--from <revision>", "start at this revision", wholeNumber(0, Number.MAX_SAFE_INTEGER))
    .option("--max <count>", "stop after this many events", wholeNumber(1, 1_000_000_000))
    .option("--json", JSON_HELP)
    .addHelpText("after", READ_EXAMPLES)
    .action(async (topic: string, key: string, options: StreamReadOptions) => {
      const { runStreamRead } = await import("./run-stream-read.ts");
      context.setExitCode(await runStreamRead({ topic, key }, options, context));
    });
}

function addLast(stream: Command, context: CliContext): void {
  withDecodingOptions(withClusterOption(stream.command("last <topic> <key>")))
    .description("Prints the newest event of a key.")
    .option("--json", JSON_HELP)
    .addHelpText("after", LAST_EXAMPLES)
    .action(async (topic: string, key: string, options: StreamReadOptions) => {
      const { runStreamLast } = await import("./run-stream-read.ts");
      context.setExitCode(await runStreamLast({ topic, key }, options, context));
    });
}

function addAppend(stream: Command, context: CliContext): void {
  const append = withFormatOptions(stream.command("append <topic> <key> [events...]"));
  append
    .description("Appends events to a key atomically: either all are stored or none.")
    .option(
      "--expect <revision>",
      "append only if the key is at this revision; also none, some or any",
      expectedRevision,
      "any",
    )
    .option(
      "--id <text>",
      "message id for deduplication; nothing is stored if the topic already has it",
      messageId,
    )
    .option("--header <name=value>", "add a header to each event (repeatable)", collectPairs)
    .option("--file <file>", "read this file instead of standard input")
    .option("--encoding <name>", "encoding of the input, such as windows-1252", encodingName)
    .option("--raw", "store each argument or line unchanged, even if it is not JSON")
    .addHelpText("after", APPEND_EXAMPLES)
    .action(async (topic: string, key: string, events: string[], options: StreamAppendOptions) => {
      if (events.length > 0 && (options.file ?? options.encoding) !== undefined) {
        append.error("error: --file and --encoding cannot be used with events as arguments");
      }
      if (events.includes("")) append.error("error: an event is empty");
      const { runStreamAppend } = await import("./run-stream-append.ts");
      context.setExitCode(await runStreamAppend({ topic, key, events }, options, context));
    });
}
