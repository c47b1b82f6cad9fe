import { machineClock, machineTimers, sleep } from "@stratalog/base";
import type { Consumer, Producer, Stratalog } from "@stratalog/client";
import { printOutput, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { progressBar } from "../output/figures.ts";
import { type BenchTopicOptions, benchValue, withBenchTopic } from "./bench-topic.ts";
import { LatencyRecorder, latencyCells } from "./latency-figures.ts";

/** How long the consumer may take to catch up after the last acknowledgement. */
const DELIVERY_GRACE_MS = 5_000;
const SECOND_MS = 1000;

/** Options of `strata bench latency`. */
export interface BenchLatencyOptions extends BenchTopicOptions {
  readonly rate: number;
  readonly seconds: number;
}

/** Runs `strata bench latency` and resolves to its exit code. */
export async function benchLatency(
  options: BenchLatencyOptions,
  context: CliContext,
): Promise<number> {
  const isComplete = await useClient(options, (client) =>
    withBenchTopic(client, { ...options, signal: context.signal }, (topic) =>
      measure(client, { ...options, topic }, context),
    ),
  );
  if (context.signal.aborted) return EXIT.interrupted;
  return isComplete ? EXIT.ok : EXIT.error;
}

/** Prints the latencies. Resolves to whether every acknowledged record was delivered in time. */
async function measure(
  client: Stratalog,
  options: BenchLatencyOptions & { readonly topic: string },
  context: CliContext,
): Promise<boolean> {
  const { topic } = options;
  const ends = await client.admin().listOffsets({ topic, at: "latest" });
  const assign = ends.map(({ partition, offset }) => ({ topic, partition, offset }));
  const consumer = client.consumer({ assign });
  const producer = client.producer();
  const delivered = new LatencyRecorder();
  const receiving = receive(consumer, delivered);
  try {
    const acknowledged = await send(producer, options, context);
    await awaitDelivery(delivered, acknowledged.count);
    const missing = acknowledged.count - delivered.count;
    if (missing > 0) context.output.note(`${missing} records were not delivered in time`);
    await report(context, options, { acknowledged, delivered });
    return missing <= 0;
  } finally {
    await producer.close();
    await consumer.close();
    await receiving;
  }
}

/**
 * Sends each record when it is due, without waiting for acknowledgements. Latency counts from the
 * due time, so a late send hides no stall. The value begins with the due time, for `receive`.
 */
async function send(
  producer: Producer,
  options: BenchLatencyOptions & { readonly topic: string },
  context: CliContext,
): Promise<LatencyRecorder> {
  const { topic, rate, seconds, size } = options;
  const total = rate * seconds;
  const latencies = new LatencyRecorder();
  const failures: unknown[] = [];
  const startMs = machineClock.monotonicMs();
  let sent = 0;
  while (sent < total && !context.signal.aborted && failures.length === 0) {
    const dueCount = Math.min(total, ((machineClock.monotonicMs() - startMs) * rate) / SECOND_MS);
    for (; sent < dueCount; sent++) {
      const dueMs = startMs + (sent * SECOND_MS) / rate;
      const value = benchValue(size);
      new DataView(value.buffer).setFloat64(0, dueMs);
      producer.send({ topic, key: `key-${sent}`, value }).then(
        () => latencies.record(machineClock.monotonicMs() - dueMs),
        (error: unknown) => failures.push(error),
      );
    }
    context.output.progress(progressBar(sent, total));
    await sleep(machineTimers, 1);
  }
  await producer.flush();
  if (failures.length > 0) throw failures[0];
  return latencies;
}

/** Measures the age of each record on arrival; ends when the consumer is closed. */
async function receive(consumer: Consumer, delivered: LatencyRecorder): Promise<void> {
  for await (const { value } of consumer) {
    if (value === null || value.byteLength < Float64Array.BYTES_PER_ELEMENT) continue;
    const view = new DataView(value.buffer, value.byteOffset, value.byteLength);
    delivered.record(machineClock.monotonicMs() - view.getFloat64(0));
  }
}

async function awaitDelivery(delivered: LatencyRecorder, wanted: number): Promise<void> {
  const limitMs = machineClock.monotonicMs() + DELIVERY_GRACE_MS;
  while (delivered.count < wanted && machineClock.monotonicMs() < limitMs) {
    await sleep(machineTimers, 5);
  }
}

async function report(
  context: CliContext,
  options: BenchLatencyOptions,
  { acknowledged, delivered }: { acknowledged: LatencyRecorder; delivered: LatencyRecorder },
): Promise<void> {
  const { rate, size } = options;
  await printOutput(context, options, {
    json: {
      records: acknowledged.count,
      recordsPerSecond: rate,
      sizeBytes: size,
      acknowledgement: acknowledged.figures(),
      delivery: delivered.figures(),
    },
    headings: [`ms at ${rate}/s`, "p50", "p90", "p99", "max"],
    rows: [
      ["until acknowledged", ...latencyCells(acknowledged.figures())],
      ["until delivered", ...latencyCells(delivered.figures())],
    ],
  });
}
