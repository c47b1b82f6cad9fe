import type { ConsumedRecord } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import type { ConnectionOptions } from "../shared/client-command.ts";
import type { Output } from "../output/output.ts";
import { type DecodedParts, recordDecoding } from "./schemas/record-decoding.ts";
import { recordAsFields, recordAsJson } from "./record-text.ts";

const LINE_FEED = 0x0a;

type AnyRecord = ConsumedRecord<unknown, unknown>;
type Printer = (record: AnyRecord, decoded: DecodedParts | undefined) => void;

/** Options of `printRecords`. */
export interface PrintOptions extends ConnectionOptions {
  readonly max?: number;
  readonly json?: boolean;
  /** Called with the count after each record. */
  readonly onPrinted?: (count: number) => void;
}

/**
 * Prints one line for each record until the end, `max` records or Ctrl-C. Resolves to their number.
 */
export async function printRecords(
  records: AsyncIterable<AnyRecord> | Iterable<AnyRecord>,
  options: PrintOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const print = options.json === true ? jsonPrinter(output) : plainPrinter(output);
  const decode = await recordDecoding(options, output);
  let count = 0;
  for await (const record of records) {
    if (signal.aborted) break;
    print(record, decode && (await decode(record)));
    // The output is closed: leaving the loop here keeps the record uncommitted.
    if (signal.aborted) break;
    count += 1;
    options.onPrinted?.(count);
    if (count === options.max) break;
  }
  return count;
}

function jsonPrinter(output: Output): Printer {
  return (record, decoded) => {
    const { topic, partition, offset, timestamp: timestampMs, headers } = record;
    const { keyBytes: key, valueBytes: value } = record;
    output.line(
      recordAsJson({ topic, partition, offset, timestampMs, key, value, headers }, decoded),
    );
  };
}

function plainPrinter(output: Output): Printer {
  let hasWarned = false;
  return (record, decoded) => {
    const fields = recordAsFields({ key: record.keyBytes, value: record.valueBytes }, decoded);
    output.fields(fields);
    if (hasWarned || !fields.some((field) => field.includes(LINE_FEED))) return;
    hasWarned = true;
    output.note(
      `strata: the record at offset ${record.offset} of partition ${record.partition} has a line ` +
        "feed in it; only --json keeps such records apart",
    );
  };
}
