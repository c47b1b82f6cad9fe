// The load program for Stratalog's SDK; workload.ts says what it reads and prints.
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { present } from "@stratalog/base";
import { connect, json, string } from "@stratalog/client";

const VALUE = new Uint8Array(100);
const KEY_PREFIX = "customer-";
const FILL_RECORDS = 20_000;
const COMMIT_CHECK_MS = 5;
/** No deadline passes during a run. */
const DEADLINE = { expiresInMs: 3_600_000 };

const hasDeadlines = process.argv.includes("--deadlines");
const brokers = process.argv.slice(2).filter((argument) => argument !== "--deadlines");
const statesTopicOf = (group: string): string => `${group}-states`;

function moment() {
  const { user, system } = process.cpuUsage();
  return { timeMs: performance.now(), cpuUs: user + system };
}

async function fill(topic: string, count: number, keyCount: number): Promise<void> {
  await using client = connect({ brokers });
  const producer = client.producer();
  for (let from = 0; from < count; from += FILL_RECORDS) {
    const records = Array.from({ length: Math.min(FILL_RECORDS, count - from) }, (_, at) => {
      return { key: `${KEY_PREFIX}${(from + at) % keyCount}`, value: VALUE };
    });
    await producer.sendBatch({ topic, records });
  }
}

/** Resolves once the first handler has run. */
async function start(group: string, input: string, newCount: number, totalCount: number) {
  const startMs = performance.now();
  const client = connect({ brokers });
  const consumer = client.consumer({ group, topics: [input], key: string, fromBeginning: true });
  const [first, last] = [
    Promise.withResolvers<ReturnType<typeof moment>>(),
    Promise.withResolvers<void>(),
  ];
  let handledCount = 0;
  // A failure is an unhandled rejection, which ends the process and so the step.
  const running = consumer.transform({
    states: { topic: statesTopicOf(group), value: json<number>() },
    handler: (_, { states }) => {
      if (handledCount++ === 0) first.resolve(moment());
      const count = (states.get("count") ?? 0) + 1;
      if (hasDeadlines) states.set("count", count, DEADLINE);
      else states.set("count", count);
      if (handledCount === newCount) last.resolve();
    },
    ...(hasDeadlines && { onExpiry: () => [] }),
  });
  const committedCount = async (): Promise<number> => {
    const { offsets } = await client.admin().describeGroup(group);
    return offsets.reduce((sum, { offset }) => sum + Number(offset), 0);
  };
  const committed = last.promise.then(async () => {
    while ((await committedCount()) < totalCount) await delay(COMMIT_CHECK_MS);
    return moment();
  });
  const begin = await first.promise;
  return {
    startupMs: begin.timeMs - startMs,
    finish: () => committed.then((end) => [end.timeMs - begin.timeMs, end.cpuUs - begin.cpuUs]),
    stop: async () => {
      await consumer.close();
      await running;
      await client.close();
    },
  };
}

async function counts(group: string, keyCount: number): Promise<number[]> {
  await using client = connect({ brokers });
  const found = Array.from({ length: keyCount }, () => 0);
  for await (const batch of client.replay({ topic: statesTopicOf(group) }).batches()) {
    for (const record of batch) {
      const [key] = JSON.parse(present(record.keyText(), "a key")) as [string, string];
      found[Number(key.slice(KEY_PREFIX.length))] = record.json<number>();
    }
  }
  return found;
}

let instance: Awaited<ReturnType<typeof start>> | undefined;

async function answer([step, name = "", ...words]: readonly string[]): Promise<number[]> {
  switch (step) {
    case "fill":
      await fill(name, Number(words[0]), Number(words[1]));
      return [];
    case "start":
      instance = await start(name, words[0] ?? "", Number(words[1]), Number(words[2]));
      return [instance.startupMs];
    case "finish":
      return await present(instance, "an instance").finish();
    case "heap":
      present(globalThis.gc, "--expose-gc")();
      return [process.memoryUsage().heapUsed];
    case "stop":
      await instance?.stop();
      instance = undefined;
      return [];
    default:
      return await counts(name, Number(words[0]));
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await answer(line.split(" "))));
}
