// The load program for Kafka's clients for Node; load-client.ts says what it reads and prints.
import { EventEmitter, once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { openLoop } from "../canonical/open-loop.ts";
import { windowCountOf } from "../canonical/produce-load.ts";
import { recordPool } from "../canonical/records.ts";
import type { Step } from "./load-client.ts";
import {
  kafkajsClient,
  platformaticClient,
  type Message,
  type TopicClient,
} from "./node-libraries.ts";

type Load = Pick<Step, "topic" | "valueBytes" | "recordCount">;

const EMPTY = Buffer.alloc(0);
/**
 * Neither library merges calls, so a call is as large as the Java client's batches: 256 KiB for
 * each of 12 partitions with records of 1 KiB.
 */
const CALL_COUNT = 3_000;

async function produce(client: TopicClient, load: Load): Promise<number[]> {
  const { topic, valueBytes, recordCount } = load;
  const pool = recordPool(valueBytes);
  const keys = pool.keys.map((key) => Buffer.from(key));
  const values = pool.values.map((value) => Buffer.from(value));
  await using producer = await client.producer();
  let sentCount = 0;
  const nextMessage = () => {
    const at = sentCount++;
    return {
      topic,
      key: keys[at % keys.length] ?? EMPTY,
      value: values[at % values.length] ?? EMPTY,
    };
  };
  const sendInTurn = async (): Promise<void> => {
    for (;;) {
      const length = Math.min(CALL_COUNT, recordCount - sentCount);
      if (length === 0) return;
      await producer.send(Array.from({ length }, nextMessage));
    }
  };
  const startMs = performance.now();
  await Promise.all(Array.from({ length: windowCountOf(valueBytes) / CALL_COUNT }, sendInTurn));
  return [performance.now() - startMs];
}

async function replay(client: TopicClient, { recordCount }: Load): Promise<number[]> {
  const progress = new EventEmitter();
  const done = once(progress, "done");
  let readCount = 0;
  await using _consumer = await client.consumer(() => {
    if (++readCount === recordCount) progress.emit("done");
  });
  const startMs = performance.now();
  await done;
  return [performance.now() - startMs];
}

async function latency(client: TopicClient, load: Load): Promise<number[]> {
  const { topic, valueBytes, recordCount } = load;
  const progress = new EventEmitter();
  const done = once(progress, "done");
  const timesMs: number[] = [];
  await using _consumer = await client.consumer((value) => {
    timesMs.push(performance.now() - (value ?? EMPTY).readDoubleLE());
    if (timesMs.length === recordCount) progress.emit("done");
  });
  await using producer = await client.producer();
  const send = gathering((messages) => producer.send(messages));
  await openLoop({ count: recordCount, perSecond: 1_000 }, (at) => {
    const value = Buffer.alloc(valueBytes);
    value.writeDoubleLE(performance.now());
    return send({ topic, key: Buffer.from(`customer-${at}`), value });
  });
  await done;
  return timesMs;
}

/**
 * Records that arrive during a call go together in the next one. With a request for each record
 * the libraries fall seconds behind.
 */
function gathering(
  sendAll: (messages: Message[]) => Promise<unknown>,
): (message: Message) => Promise<unknown> {
  const waiting: Message[] = [];
  let lastCall: Promise<unknown> = Promise.resolve();
  return (message) => {
    if (waiting.push(message) === 1) lastCall = lastCall.then(() => sendAll(waiting.splice(0)));
    return lastCall;
  };
}

const clientOf = process.argv[2] === "kafkajs" ? kafkajsClient : platformaticClient;
for await (const line of createInterface({ input: process.stdin })) {
  const [phase, bootstrap = "", topic = "", valueBytes, recordCount] = line.split(" ");
  const load = { topic, valueBytes: Number(valueBytes), recordCount: Number(recordCount) };
  const run = { produce, replay, latency }[phase as Step["phase"]];
  console.log(JSON.stringify(await run(clientOf(bootstrap.split(","), topic), load)));
}
