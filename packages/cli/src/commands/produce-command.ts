import { type Command, InvalidArgumentError, Option } from "commander";
import type { ConnectionOptions } from "./client-command.ts";
import { withClusterOption } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import type { LineSet } from "../records/line-set.ts";
import { collectPairs, encodingName, lineSet, messageId, wholeNumber } from "./option-parsers.ts";
import { type SchemaOptions, withEncodingOptions } from "./schema-options.ts";

/** Options of `strata produce`. */
export interface ProduceCommandOptions extends ConnectionOptions, SchemaOptions {
  readonly file?: string;
  readonly keyField?: string;
  readonly keySeparator?: string;
  readonly id?: string;
  readonly idField?: string;
  readonly json?: boolean;
  readonly keepPartitions?: boolean;
  readonly repartition?: boolean;
  readonly csv?: boolean;
  readonly separator?: string;
  readonly headingLine?: number;
  readonly columns?: string;
  readonly nullMarker?: string;
  readonly header?: readonly (readonly [string, string])[];
  readonly encoding?: string;
  readonly lines?: LineSet;
  readonly partition?: number;
  readonly compression: "none" | "gzip" | "lz4" | "zstd";
}

const EXAMPLES = `
Examples:
  echo hello | strata produce greetings
  strata produce orders --file orders.jsonl --key-field customer.id --compression zstd
  printf 'k1:v1\\nk2:NULL\\n' | strata produce pairs --key-separator : --null-marker NULL
  echo '{"key":"k1","value":"v1","headers":[{"key":"h","value":"x"}]}' | strata produce pairs --json
  strata replay orders --json | strata produce orders-copy --json
  strata produce customers --file customers.csv --csv --key-field "Customer no"
  strata produce payments --file payments.jsonl --key-field account --id-field id
  strata produce orders --file orders.jsonl --schema-registry http://localhost:8081 --value-schema orders-value

Each line is one record, also an empty one; blank lines are skipped when lines need a key or are
JSON. With exit code 0 every line is on the disks of a majority. A command that ends early prints
how many lines are stored and which --lines of the same input are left, so keep the input in a file.

With --json a record keeps the partition of its line. Records are placed by key, and the command
says so, when their topic is known to have another number of partitions.

With --csv each row becomes a JSON object of texts, named by the heading. The separator is that of
the heading: comma, semicolon, tab or |. --lines counts a row as the line in which it begins.

With --id-field or --id a record whose message id the topic has is not stored again, so a command
can be repeated; the topic needs message.id.window.ms. --id ID gives line 1 the id ID, line 2 ID#2.

A byte order mark determines the encoding of the input. Without one, and without --encoding, bytes
are stored unchanged.`;

/** Adds `strata produce`. */
export function addProduceCommand(program: Command, context: CliContext): void {
  const produce = withClusterOption(program.command("produce <topic>"))
    .summary("write lines or rows of CSV as records")
    .description("Writes the lines of standard input, or of a file, as records.");
  withInputOptions(produce)
    .addHelpText("after", EXAMPLES)
    .action(async (topic: string, options: ProduceCommandOptions) => {
      const { runProduce } = await import("../records/run-produce.ts");
      context.setExitCode(await runProduce(topic, options, context));
    });
}

/** Adds the options that say how input becomes records, and refuses those without an effect. */
export function withInputOptions(command: Command): Command {
  command.option("--file <file>", "read this instead of standard input");
  return withEncodingOptions(withCsvOptions(withIdOptions(withLineOptions(command))))
    .option("--header <name=value>", "a header of each record; may be given again", collectPairs)
    .option("--lines <list>", "only these lines, such as 3,7-9,12-", lineSet)
    .option(
      "--encoding <name>",
      "encoding of the input, such as windows-1252; binary: keep its bytes",
      encodingName,
    )
    .option("--partition <number>", "write to this partition only", wholeNumber(0, 9999))
    .addOption(
      new Option("--compression <codec>", "codec of batches")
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
    .option("--key-field <name>", "this field of JSON lines (a.b is nested), or column, is the key")
    .addOption(
      new Option("--key-separator <text>", "lines are key, separator, value")
        .argParser(keySeparator)
        .conflicts("keyField"),
    )
    .addOption(
      new Option("--json", "lines are what --json of consume and replay prints").conflicts([
        "keyField",
        "keySeparator",
      ]),
    )
    .addOption(
      new Option(
        "--keep-partitions",
        "with --json: each record goes to the partition of its line",
      ).conflicts(["partition", "repartition"]),
    )
    .addOption(
      new Option(
        "--repartition",
        "with --json: each record goes to the partition of its key",
      ).conflicts("partition"),
    )
    .addOption(
      new Option(
        "--null-marker <text>",
        "keys, values and cells that are this text are null",
      ).conflicts("json"),
    );
}

function withIdOptions(command: Command): Command {
  const field = new Option("--id-field <name>", "this field, or column, is the message id");
  return command
    .addOption(field.conflicts(["id", "json", "keySeparator"]))
    .option("--id <text>", "the message id of line 1; line 2 gets <text>#2, and so on", messageId);
}

function withCsvOptions(command: Command): Command {
  return command
    .addOption(
      new Option("--csv", "the input is CSV or TSV with a heading").conflicts([
        "json",
        "keySeparator",
      ]),
    )
    .option(
      "--separator <character>",
      "with --csv: what is between cells; tab is a tab",
      cellSeparator,
    )
    .option(
      "--heading-line <number>",
      "with --csv: skip the lines above this one",
      wholeNumber(1, 1000),
    )
    .option(
      "--columns <names>",
      "with --csv: the names for a file without a heading, as in id,name",
    );
}

/** An option that would have no effect. */
function problemOf(options: ProduceCommandOptions): string | undefined {
  const { json, csv, keepPartitions, repartition, separator, headingLine, columns } = options;
  if (json !== true && (keepPartitions ?? repartition) !== undefined) {
    return "--keep-partitions and --repartition need --json";
  }
  if (csv === true) return undefined;
  if ((separator ?? headingLine ?? columns) !== undefined) {
    return "--separator, --heading-line and --columns need --csv";
  }
  if (options.nullMarker !== undefined && (options.keyField ?? options.idField) !== undefined) {
    return "--null-marker cannot be used with --key-field or --id-field, unless with --csv";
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
