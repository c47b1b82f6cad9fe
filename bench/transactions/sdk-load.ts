// The load program for Stratalog's SDK; workload.ts says what it reads and prints.
import { randomUUID } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { type ConsumedRecord, connect } from "@stratalog/client";

const VALUE = new Uint8Array(100);
const COMMIT_INTERVAL_MS = 100;
/** A handler of `run` waits for its output, so that pipeline needs many at a time. */
const RUN_OPTIONS = { concurrency: 10_000, orderBy: "none" } as const;

await using client = connect({ brokers: process.argv.slice(2) });

async function commits(topic: string, count: number, partitionCount: number, pauseMs: number) {
  await using producer = client.producer({ transactionalId: randomUUID() });
  const records = Array.from({ length: partitionCount }, (_, partition) => {
    return { partition, value: VALUE };
  });
  const timesMs: number[] = [];
  await producer.transaction(() => undefined);
  for (let at = 0; at < count; at++) {
    if (pauseMs > 0) await delay(pauseMs);
    const beginMs = performance.now();
    const commitMs = await producer.transaction(async (tx) => {
      await tx.sendBatch({ topic, records });
      return performance.now();
    });
    const endMs = performance.now();
    timesMs.push(endMs - commitMs, endMs - beginMs);
  }
  return timesMs;
}

async function pipeline(topic: string, count: number, input: string, isExactlyOnce: boolean) {
  await using producer = client.producer();
  const group = { group: randomUUID(), topics: [input], fromBeginning: true };
  const commitIntervalMs = COMMIT_INTERVAL_MS;
  const consumer = client.consumer(isExactlyOnce ? group : { ...group, commitIntervalMs });
  let [readCount, startMs] = [0, 0];
  const outputOf = ({ key, value }: ConsumedRecord) => {
    if (readCount === 0) startMs = performance.now();
    // Closing waits for the handlers, and commits.
    if (++readCount === count) setImmediate(() => void consumer.close());
    return { topic, key, value };
  };
  await (isExactlyOnce
    ? consumer.transform({ ...RUN_OPTIONS, commitIntervalMs, handler: outputOf })
    : consumer.run({ ...RUN_OPTIONS, handler: (record) => producer.send(outputOf(record)) }));
  await consumer.close();
  const elapsedMs = performance.now() - startMs;
  const { offsets } = await client.admin().describeGroup(group.group);
  const committedCount = offsets.reduce((sum, { offset }) => sum + Number(offset), 0);
  if (committedCount !== count) throw new Error(`${committedCount} of ${count} are committed`);
  return [elapsedMs];
}

for await (const line of createInterface({ input: process.stdin })) {
  const [step, , topic = "", count, first = "", second] = line.split(" ");
  const timesMs =
    step === "commits"
      ? await commits(topic, Number(count), Number(first), Number(second))
      : await pipeline(topic, Number(count), first, step === "exactly-once");
  console.log(JSON.stringify(timesMs));
}
