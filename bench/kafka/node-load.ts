// The load program for Kafka's clients for Node; step.ts says what it reads and prints.
import process from "node:process";
import { openLoop } from "../canonical/open-loop.ts";
import { windowCountOf } from "../canonical/produce-load.ts";
import { recordPool } from "../canonical/records.ts";
import { confluentClient } from "./confluent.ts";
import { kafkajsClient, platformaticClient } from "./node-libraries.ts";
import { type Step, serveSteps } from "./step.ts";
import { timedLoad, timedRead } from "./timed-load.ts";
import type { Message } from "./topic-client.ts";

const LIBRARIES = {
  kafkajs: kafkajsClient,
  platformatic: platformaticClient,
  confluent: confluentClient,
};
const clientOf = LIBRARIES[process.argv[2] as keyof typeof LIBRARIES];

const EMPTY = Buffer.alloc(0);
/** A key and the framing of a record. */
const RECORD_OVERHEAD_BYTES = 25;
/** Keys do not spread evenly, and a broker refuses a batch above its limit. */
const BATCH_FILL = 0.85;

/** A call that fills a batch for each partition. Two such calls must fit into the window. */
function callCountOf({ valueBytes, partitionCount, batchBytes }: Step): number {
  const batchCount = (BATCH_FILL * batchBytes) / (valueBytes + RECORD_OVERHEAD_BYTES);
  return Math.floor(Math.min(partitionCount * batchCount, windowCountOf(valueBytes) / 2));
}

async function produce(step: Step): Promise<number[]> {
  const { topic } = step;
  const pool = recordPool(step.valueBytes);
  const keys = pool.keys.map((key) => Buffer.from(key));
  const values = pool.values.map((value) => Buffer.from(value));
  await using producer = await clientOf(step).producer();
  const callCount = producer.callCount ?? callCountOf(step);
  return await timedLoad(step, callCount, (first, placed) => {
    const messages: Message[] = [];
    for (let at = first; at < first + callCount; at++) {
      const key = keys[at % keys.length] ?? EMPTY;
      messages.push({ topic, key, value: values[at % values.length] ?? EMPTY });
    }
    void producer.send(messages).then(() => placed(callCount));
  });
}

async function read(step: Step): Promise<number[]> {
  const { answer, onRecord } = timedRead(step.amount);
  await using _consumer = await clientOf(step).consumer(onRecord);
  return await answer;
}

async function latency(step: Step): Promise<number[]> {
  const { topic, valueBytes, amount: count } = step;
  const client = clientOf(step);
  const done = Promise.withResolvers<void>();
  const timesMs: number[] = [];
  await using _consumer = await client.consumer((value) => {
    timesMs.push(performance.now() - (value ?? EMPTY).readDoubleLE());
    if (timesMs.length === count) done.resolve();
  });
  await using producer = await client.producer();
  const send =
    producer.callCount === undefined
      ? gathering((messages) => producer.send(messages))
      : (message: Message) => producer.send([message]);
  await openLoop({ count, perSecond: 1_000 }, (at) => {
    const value = Buffer.alloc(valueBytes);
    value.writeDoubleLE(performance.now());
    return send({ topic, key: Buffer.from(`customer-${at}`), value });
  });
  await done.promise;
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

await serveSteps({
  sendBatch: produce,
  send: produce,
  enqueue: produce,
  replay: read,
  group: read,
  latency,
});
