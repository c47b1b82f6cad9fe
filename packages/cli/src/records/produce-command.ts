import { type Command, InvalidArgumentError, Option } from "commander";
import { withClusterOption } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  collectPairs,
  encodingName,
  lineSet,
  messageId,
  wholeNumber,
} from "../shared/option-parsers.ts";
import { withEncodingOptions } from "../shared/schema-options.ts";
import type { ProduceCommandOptions } from "./produce-options.ts";

const EXAMPLES = `
Examples:
  echo hello | strata produce greetings
  strata produce orders --file orders.jsonl --key-field customer.id --compression zstd
  printf 'k1:v1\\nk2:NULL\\n' | strata produce pairs --key-separator : --null-marker NULL
  echo '{"key":"k1","value":"v1","headers":[{"key":"h","value":"x"}]}' | strata produce pairs --json
  strata replay orders --order-by time --json | strata produce orders-copy --json --keep-time-order
  strata produce customers --file customers.csv --csv --key-field "Customer no"
  strata produce trips --file trips.csv --csv --timestamp-field started_at --keep-time-order
  strata produce payments --file payments.jsonl --key-field account --id-field id
  strata produce orders --file orders.jsonl --schema-registry http://localhost:8081 --value-schema orders-value

Each line becomes one record, even an empty line. Blank lines are skipped only if lines must have a
key or be JSON. Exit code 0 means that every record is on disk on a majority of its replicas. If the
command stops early, it prints how many lines were stored and the --lines value that sends the rest,
so keep your input in a file.

With --json, each record goes to the partition named in its line. If the input is known to come from
a topic with a different number of partitions, records are placed by key instead, and the command
says so.

Records keep the timestamps in their lines. Readers in time order compare whole batches, so a copy
needs --keep-time-order, which stores a batch for each timestamp. That is slower, takes more space
and compresses less. If records change partitions, the input must be in time order too.

--timestamp-field takes ISO 8601 with an offset, such as 2027-01-31T09:00+01:00, or milliseconds
since 1970. The command stops at any other value. Readers in time order need --keep-time-order here
too, and an input that is sorted by time.

With --csv, each row becomes a JSON object of strings, with field names from the header row. The
separator (comma, semicolon, tab or |) is detected from the header row. For --lines, a row's number
is the line on which it starts.

--id-field and --id turn on deduplication: a record whose key already has its message id is not
stored again, so you can safely repeat the command. The topic must set message.id.window.ms.

A byte order mark determines the input's encoding. Without one, and without --encoding, the input
must be UTF-8. An input that starts with binary data or with indented JSON is refused too,
unless you pass --encoding binary.`;

/** Adds `strata produce`. */
export function addProduceCommand(program: Command, context: CliContext): void {
  const produce = withClusterOption(program.command("produce <topic>"))
    .summary("write lines or CSV rows to a topic")
    .description("Writes each line of standard input, or of a file, to a topic as a record.");
  const timestampField = new Option(
    "--timestamp-field <name>",
    "use this JSON field or CSV column as the timestamp",
  );
  withInputOptions(produce)
    .addOption(timestampField.conflicts(["json", "keySeparator"]))
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ProduceCommandOptions) => {
      const { runProduce } = await import("./run-produce.ts");
      context.setExitCode(await runProduce(topic, options, context));
    });
}

/** Adds the options that say how input becomes records, and refuses those without an effect. */
export function withInputOptions(command: Command): Command {
  command.option("--file <file>", "read this file instead of standard input");
  return withEncodingOptions(withCsvOptions(withIdOptions(withLineOptions(command))))
    .option("--header <name=value>", "add a header to each record (repeatable)", collectPairs)
    .option("--lines <list>", "send only these lines, such as 3,7-9,12-", lineSet)
    .option(
      "--encoding <name>",
      "encoding of the input, such as windows-1252; binary keeps the bytes unchanged",
      encodingName,
    )
    .option("--partition <number>", "write to this partition only", wholeNumber(0, 9999))
    .addOption(
      new Option("--compression <codec>", "compression codec for batches")
        .choices(["none", "gzip", "lz4", "zstd"])
        .default("none"),
    )
    .hook("preAction", () => {
      const problem = problemOf(command.opts<ProduceCommandOptions>());
      if (problem !== undefined) command.error(`error: ${problem}`);
    });
}

function withLineOptions(command: Command): Command {
  return command
    .option(
      "--key-field <name>",
      "use this JSON field (a.b for a nested one) or CSV column as the key",
    )
    .addOption(
      new Option("--key-separator <text>", "split each line into key and value at this separator")
        .argParser(keySeparator)
        .conflicts("keyField"),
    )
    .addOption(
      new Option(
        "--json",
        "read records in the format that consume --json and replay --json print",
      ).conflicts(["keyField", "keySeparator"]),
    )
    .addOption(
      new Option(
        "--keep-partitions",
        "with --json: send each record to the partition named in its line",
      ).conflicts(["partition", "repartition"]),
    )
    .addOption(
      new Option(
        "--repartition",
        "with --json: choose each record's partition from its key",
      ).conflicts("partition"),
    )
    .option(
      "--keep-time-order",
      "store records that have timestamps so that time order still holds",
    )
    .addOption(
      new Option(
        "--null-marker <text>",
        "store keys, values and cells that equal this string as null",
      ).conflicts("json"),
    );
}

function withIdOptions(command: Command): Command {
  const field = new Option(
    "--id-field <name>",
    "use this JSON field or CSV column as the message id",
  );
  return command
    .addOption(field.conflicts(["id", "json", "keySeparator"]))
    .option(
      "--id <text>",
      "use this as the message id of line 1; line 2 gets <text>#2, and so on",
      messageId,
    );
}

function withCsvOptions(command: Command): Command {
  return command
    .addOption(
      new Option("--csv", "read CSV or TSV with a header row").conflicts(["json", "keySeparator"]),
    )
    .option(
      "--separator <character>",
      "with --csv: the cell separator; write tab for a tab",
      cellSeparator,
    )
    .option(
      "--heading-line <number>",
      "with --csv: the line number of the header row; earlier lines are skipped",
      wholeNumber(1, 1000),
    )
    .option(
      "--columns <names>",
      "with --csv: column names for a file without a header row, such as id,name",
    );
}

/** An option that would have no effect. */
function problemOf(options: ProduceCommandOptions): string | undefined {
  const { json, csv, keepPartitions, repartition, separator, headingLine, columns } = options;
  if (json !== true && (keepPartitions ?? repartition) !== undefined) {
    return "--keep-partitions and --repartition need --json";
  }
  if (json !== true && options.timestampField === undefined && options.keepTimeOrder === true) {
    return "--keep-time-order needs --json, or --timestamp-field of strata produce";
  }
  if (csv === true) return undefined;
  if ((separator ?? headingLine ?? columns) !== undefined) {
    return "--separator, --heading-line and --columns need --csv";
  }
  if (options.nullMarker !== undefined && (options.keyField ?? options.idField) !== undefined) {
    return "--null-marker cannot be used with --key-field or --id-field, unless with --csv";
  }
  if (options.nullMarker !== undefined && options.timestampField !== undefined) {
    return "--null-marker cannot be used with --timestamp-field, unless with --csv";
  }
  return undefined;
}

function keySeparator(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("It is empty, which would give every record an empty key.");
}

function cellSeparator(text: string): string {
  if (text === "tab" || text === "\\t") return "\t";
  if (/^[^"\r\n]$/u.test(text)) return text;
  throw new InvalidArgumentError("Write one character, such as ';', or tab.");
}
