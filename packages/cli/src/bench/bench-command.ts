import { type Command, Option } from "commander";
import { withFormatOptions } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { wholeNumber } from "../shared/option-parsers.ts";
import type { BenchConsumeOptions } from "./bench-consume.ts";
import type { BenchLatencyOptions } from "./bench-latency.ts";
import type { BenchProduceOptions } from "./bench-produce.ts";

/** Adds `strata bench`. */
export function addBenchCommand(program: Command, context: CliContext): void {
  const bench = program
    .command("bench")
    .summary("measure throughput and latency")
    .description(
      "Measures a cluster by generating real load from this machine. The load affects the " +
        "cluster's other clients.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata bench produce
  strata bench consume orders
  strata bench latency --rate 5000`,
    );
  addProduce(bench, context);
  addConsume(bench, context);
  addLatency(bench, context);
}

const TOPIC_HELP = `
Without --topic the command creates a topic and deletes it afterwards.`;

function withTopicOptions(command: Command): Command {
  return withFormatOptions(command)
    .option("--topic <name>", "write to this topic and keep it afterwards")
    .option(
      "--partitions <count>",
      "number of partitions, if the topic is created",
      wholeNumber(1, 1_000),
      12,
    )
    .option("--size <bytes>", "size of each record's value", wholeNumber(16, 1_000_000), 1024);
}

function addProduce(bench: Command, context: CliContext): void {
  const compression = new Option("--compression <codec>", "compression codec for batches");
  withTopicOptions(bench.command("produce"))
    .description("Measures write throughput by sending records as fast as they are acknowledged.")
    .option(
      "--records <count>",
      "number of records to send",
      wholeNumber(1, 1_000_000_000),
      200_000,
    )
    .addOption(compression.choices(["none", "gzip", "lz4", "zstd"]).default("none"))
    .addHelpText(
      "after",
      `
Examples:
  strata bench produce
  strata bench produce --records 1000000 --size 100 -o json
  strata bench produce --topic load --compression zstd
${TOPIC_HELP}`,
    )
    .action(async (options: BenchProduceOptions) => {
      const { benchProduce } = await import("./bench-produce.ts");
      context.setExitCode(await benchProduce(options, context));
    });
}

function addConsume(bench: Command, context: CliContext): void {
  withFormatOptions(bench.command("consume <topic>"))
    .description("Measures read throughput by reading a whole topic without a consumer group.")
    .option("--max <count>", "stop after this many records", wholeNumber(1, 1_000_000_000))
    .addHelpText(
      "after",
      `
Examples:
  strata bench consume orders
  strata bench consume orders --max 1000000 -o json`,
    )
    .action(async (topic: string, options: BenchConsumeOptions) => {
      const { benchConsume } = await import("./bench-consume.ts");
      context.setExitCode(await benchConsume(topic, options, context));
    });
}

function addLatency(bench: Command, context: CliContext): void {
  withTopicOptions(bench.command("latency"))
    .description(
      "Sends records at a steady rate, and measures the time until they are acknowledged " +
        "and delivered.",
    )
    .option("--rate <count>", "records per second", wholeNumber(1, 100_000), 1_000)
    .option("--seconds <count>", "duration of the test", wholeNumber(1, 3_600), 10)
    .addHelpText(
      "after",
      `
Examples:
  strata bench latency
  strata bench latency --rate 5000 --seconds 60 --size 200 -o json

Latency is measured from the time a record was due to be sent, even if it was sent late.
${TOPIC_HELP}`,
    )
    .action(async (options: BenchLatencyOptions) => {
      const { benchLatency } = await import("./bench-latency.ts");
      context.setExitCode(await benchLatency(options, context));
    });
}
