import type { ConsumedRecord } from "@stratalog/client";
import type { CliContext } from "../commands/cli-context.ts";
import type { Output } from "../output/output.ts";
import { recordAsFields, recordAsJson } from "./record-text.ts";

const LINE_FEED = 0x0a;

type AnyRecord = ConsumedRecord<unknown, unknown>;

/** Options of `printRecords`. */
export interface PrintOptions {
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
  let count = 0;
  for await (const record of records) {
    if (signal.aborted) break;
    print(record);
    // The output is closed: leaving the loop here keeps the record uncommitted.
    if (signal.aborted) break;
    count += 1;
    options.onPrinted?.(count);
    if (count === options.max) break;
  }
  return count;
}

function jsonPrinter(output: Output): (record: AnyRecord) => void {
  return (record) => {
    const { topic, partition, offset, timestamp: timestampMs, headers } = record;
    const { keyBytes: key, valueBytes: value } = record;
    output.line(recordAsJson({ topic, partition, offset, timestampMs, key, value, headers }));
  };
}

function plainPrinter(output: Output): (record: AnyRecord) => void {
  let hasWarned = false;
  return (record) => {
    const fields = recordAsFields({ key: record.keyBytes, value: record.valueBytes });
    output.fields(fields);
    if (hasWarned || !fields.some((field) => field.includes(LINE_FEED))) return;
    hasWarned = true;
    output.note(
      `strata: the record at offset ${record.offset} of partition ${record.partition} has a line ` +
        "feed in it; only --json keeps such records apart",
    );
  };
}
