/// <reference lib="es2024.promise" />
// @confluentinc/kafka-javascript fetches or compiles librdkafka when it is installed, so it is no
// dependency of ours. It is used where Node finds it, for example through NODE_PATH.
import { randomUUID } from "node:crypto";
import { type EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { promisify } from "node:util";
import { CALL_COUNT } from "../canonical/produce-load.ts";
import type { Step } from "./step.ts";
import { FETCH_WAIT_MS, type TopicClient } from "./topic-client.ts";

type Callback<T> = (error: Error | null, result: T) => void;

interface Client extends EventEmitter {
  connect(options: { topic: string }, done: Callback<unknown>): void;
  disconnect(done: Callback<unknown>): void;
}

/** Its callback interface, on which the one in the style of kafkajs is built. */
interface Library {
  readonly Producer: new (
    settings: object,
  ) => Client & {
    setPollInBackground(isOn: boolean): void;
    produce(topic: string, partition: null, value: Buffer, key: Buffer): void;
  };
  readonly KafkaConsumer: new (
    settings: object,
    topicSettings: object,
  ) => Client & {
    subscribe(topics: string[]): void;
    setDefaultConsumeTimeout(timeoutMs: number): void;
    setDefaultIsTimeoutOnlyForFirstMessage(isOn: boolean): void;
    consume(count: number, done: Callback<{ value: Buffer | null }[]>): void;
  };
}

const NAME = "@confluentinc/kafka-javascript";
const CONSUME_COUNT = 2_000;
const load = (): Library => createRequire(import.meta.url)(NAME) as Library;

/** Whether the library is there, with its native part. */
export function hasConfluent(): boolean {
  try {
    load();
    return true;
  } catch {
    return false;
  }
}

/** A topic through @confluentinc/kafka-javascript. */
export function confluentClient(step: Step): TopicClient {
  return { producer: () => openProducer(step), consumer: (on) => openConsumer(step, on) };
}

async function openProducer({ bootstrap, topic, phase, codec, partitionCount, batchBytes }: Step) {
  // With many partitions a batch needs longer to fill.
  const lingerMs = partitionCount > 100 ? 100 : 5;
  const producer = new (load().Producer)({
    "bootstrap.servers": bootstrap,
    "enable.idempotence": true,
    partitioner: "murmur2_random",
    "compression.codec": codec,
    "batch.size": batchBytes,
    "batch.num.messages": 100_000,
    "linger.ms": phase === "latency" ? 0 : lingerMs,
    "socket.nagle.disable": true,
    dr_cb: true,
  });
  // Reports are counted and not matched to their records, which would cost a handle for each.
  const calls: (PromiseWithResolvers<void> & { readonly endCount: number })[] = [];
  let [sentCount, reportedCount] = [0, 0];
  producer.on("delivery-report", (error: Error | null) => {
    if (error) throw error;
    if (++reportedCount === calls[0]?.endCount) calls.shift()?.resolve();
  });
  await promisify(producer.connect.bind(producer))({ topic });
  producer.setPollInBackground(true);
  return {
    callCount: CALL_COUNT,
    send: (messages: readonly { key: Buffer; value: Buffer }[]) => {
      for (const { key, value } of messages) producer.produce(topic, null, value, key);
      sentCount += messages.length;
      const call = { ...Promise.withResolvers<void>(), endCount: sentCount };
      calls.push(call);
      return call.promise;
    },
    [Symbol.asyncDispose]: () => disconnect(producer),
  };
}

async function openConsumer({ bootstrap, topic }: Step, onValue: (value: Buffer | null) => void) {
  const settings = {
    "bootstrap.servers": bootstrap,
    "group.id": randomUUID(),
    "fetch.wait.max.ms": FETCH_WAIT_MS,
    // By default it fetches nothing for a second once its queue is full.
    "fetch.queue.backoff.ms": 5,
    "socket.nagle.disable": true,
    rebalance_cb: true,
  };
  const consumer = new (load().KafkaConsumer)(settings, { "auto.offset.reset": "earliest" });
  await promisify(consumer.connect.bind(consumer))({ topic });
  consumer.setDefaultConsumeTimeout(FETCH_WAIT_MS);
  consumer.setDefaultIsTimeoutOnlyForFirstMessage(true);
  consumer.subscribe([topic]);
  const consume = promisify(consumer.consume.bind(consumer));
  const closing = new AbortController();
  const reading = (async () => {
    while (!closing.signal.aborted) {
      for (const { value } of await consume(CONSUME_COUNT)) onValue(value);
    }
  })();
  await once(consumer, "rebalance");
  return {
    [Symbol.asyncDispose]: async () => {
      closing.abort();
      await reading;
      await disconnect(consumer);
    },
  };
}

async function disconnect(client: Client): Promise<void> {
  await promisify(client.disconnect.bind(client))();
}
