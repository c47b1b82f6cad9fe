import type { Consumer } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import type { ConnectionOptions } from "../shared/client-command.ts";
import { type AnyRecord, type PrinterOptions, RecordPrinter } from "./record-printer.ts";
import { recordDecoding } from "./schemas/record-decoding.ts";

type PrintOptions = ConnectionOptions & PrinterOptions;

/** Prints one line for each record until the end, `max` records or Ctrl-C. */
export async function printRecords(
  records: AsyncIterable<AnyRecord> | Iterable<AnyRecord>,
  options: PrintOptions,
  context: CliContext,
): Promise<void> {
  const decode = await recordDecoding(options, context.output);
  const printer = new RecordPrinter(options, context, decode);
  try {
    for await (const record of records) {
      const wait = printer.print(record);
      if (wait !== undefined) await wait;
      if (printer.isOver) break;
    }
  } finally {
    await printer.flush();
  }
}

/**
 * `printRecords` for a consumer, whose records count as done only when they have been written.
 * Asking for more marks the earlier ones as done, so this reads batches and ends each with a write.
 */
export async function printConsumed(
  consumer: Consumer,
  options: PrintOptions,
  context: CliContext,
): Promise<void> {
  const decode = await recordDecoding(options, context.output);
  const onWritten = (): void => {
    consumer.pass();
    options.onWritten?.();
  };
  const printer = new RecordPrinter({ ...options, onWritten }, context, decode);
  for await (const batch of consumer.batches()) {
    try {
      for (const record of batch) {
        const wait = printer.print(record);
        if (wait !== undefined) await wait;
        if (printer.isOver) break;
      }
    } finally {
      await printer.flush();
    }
    if (printer.isOver) break;
  }
}
