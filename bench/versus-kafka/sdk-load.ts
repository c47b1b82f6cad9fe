// The load program for Stratalog's SDK; ../kafka/load-client.ts says what it reads and prints.
import process from "node:process";
import { createInterface } from "node:readline";
import { connect, type Stratalog } from "@stratalog/client";
import { openLoop } from "../canonical/open-loop.ts";
import { produceLoad } from "../canonical/produce-load.ts";
import type { Step } from "../kafka/load-client.ts";

type Load = Pick<Step, "topic" | "valueBytes" | "recordCount">;

async function produce(client: Stratalog, load: Load): Promise<number[]> {
  const startMs = performance.now();
  await produceLoad(client, { ...load, totalBytes: load.valueBytes * load.recordCount });
  return [performance.now() - startMs];
}

async function replay(client: Stratalog, load: Load): Promise<number[]> {
  const startMs = performance.now();
  let bytes = 0;
  // By batches, as the Java client's `poll` returns them.
  for await (const batch of client.replay({ topic: load.topic }).batches()) {
    for (const record of batch) bytes += record.value?.length ?? 0;
  }
  if (bytes !== load.valueBytes * load.recordCount) throw new Error(`replayed ${bytes} bytes`);
  return [performance.now() - startMs];
}

async function latency(client: Stratalog, load: Load): Promise<number[]> {
  const { topic, valueBytes, recordCount } = load;
  await using consumer = client.consumer({ group: topic, topics: [topic], fromBeginning: true });
  await using producer = client.producer();
  const sending = openLoop({ count: recordCount, perSecond: 1_000 }, (at) => {
    const value = Buffer.alloc(valueBytes);
    value.writeDoubleBE(performance.now());
    return producer.send({ topic, key: `customer-${at}`, value });
  });
  const timesMs: number[] = [];
  for await (const { value } of consumer) {
    if (value === null) throw new Error("a record without its time");
    timesMs.push(performance.now() - new DataView(value.buffer).getFloat64(value.byteOffset));
    if (timesMs.length === recordCount) break;
  }
  await sending;
  return timesMs;
}

await using client = connect({ brokers: process.argv.slice(2) });
for await (const line of createInterface({ input: process.stdin })) {
  const [phase, , topic = "", valueBytes, recordCount] = line.split(" ");
  const load = { topic, valueBytes: Number(valueBytes), recordCount: Number(recordCount) };
  const run = { produce, replay, latency }[phase as Step["phase"]];
  console.log(JSON.stringify(await run(client, load)));
}
