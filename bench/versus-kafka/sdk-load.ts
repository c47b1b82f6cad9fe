// The load program for Stratalog's SDK; ../kafka/step.ts says what it reads and prints. Its
// arguments are the MiB of objects that it keeps alive, and the brokers.
import process from "node:process";
import { connect } from "@stratalog/client";
import { openLoop } from "../canonical/open-loop.ts";
import { CALL_COUNT } from "../canonical/produce-load.ts";
import { recordPool } from "../canonical/records.ts";
import { CALLERS_PER_PROCESS, type Step, serveSteps } from "../kafka/step.ts";
import { timedLoad, timedRead } from "../kafka/timed-load.ts";

const EMPTY = new Uint8Array(0);
/** The most records that the Java client's `poll` returns by default. */
const POLL_COUNT = 500;
/** An entity takes about 166 bytes, with its string, its array and its place in the list. */
const ENTITIES_PER_MIB = 6_300;
/** The smallest size that the SDK accepts. It holds one event of the real log. */
const SINGLE_BATCH_BYTES = 256;
const FLUSH_COUNT = 10_000;
/** JavaLoad.java has the same. */
const HEADERS = { type: "OrderPlaced", "correlation-id": "4bf92f3577b34da6" };

const [heapMiB, ...brokers] = process.argv.slice(2);
// A variable that nothing reads could be collected.
Object.assign(globalThis, {
  liveEntities: Array.from({ length: Number(heapMiB) * ENTITIES_PER_MIB }, (_, number) => {
    return { id: `entity-${number}`, lines: [number], cents: number };
  }),
});

await using client = connect({ brokers });

async function sendBatch(step: Step): Promise<number[]> {
  const { keys, values } = recordPool(step.valueBytes);
  await using producer = client.producer({ compression: step.codec });
  return await timedLoad(step, CALL_COUNT, (first, placed) => {
    const records = [];
    for (let at = first; at < first + CALL_COUNT; at++) {
      records.push({
        key: keys[at % keys.length] ?? "",
        value: values[at % values.length] ?? EMPTY,
      });
    }
    void producer.sendBatch({ topic: step.topic, records }).then(() => placed(CALL_COUNT));
  });
}

async function send(step: Step): Promise<number[]> {
  const { topic } = step;
  const { keys, values } = recordPool(step.valueBytes);
  await using producer = client.producer({ compression: step.codec });
  return await timedLoad(step, CALL_COUNT, (first, placed) => {
    const placedOne = (): void => placed(1);
    for (let at = first; at < first + CALL_COUNT; at++) {
      const key = keys[at % keys.length] ?? "";
      const value = values[at % values.length] ?? EMPTY;
      void producer.send({ topic, key, value }).then(placedOne);
    }
  });
}

/** Like Java's producer, this waits only while its buffer is full, and once at the end. */
async function enqueue({ topic, valueBytes, codec, amount: durationMs }: Step): Promise<number[]> {
  const { keys, values } = recordPool(valueBytes);
  await using producer = client.producer({ compression: codec });
  const startMs = performance.now();
  let at = 0;
  do {
    for (const end = at + CALL_COUNT; at < end; at++) {
      const key = keys[at % keys.length] ?? "";
      const value = values[at % values.length] ?? EMPTY;
      const backpressure = producer.enqueue({ topic, key, value });
      if (backpressure !== undefined) await backpressure;
    }
  } while (performance.now() - startMs < durationMs);
  await producer.flush();
  return [performance.now() - startMs, at];
}

async function awaitSend({ topic, valueBytes, amount: durationMs }: Step): Promise<number[]> {
  const { keys, values } = recordPool(valueBytes);
  await using producer = client.producer();
  const startMs = performance.now();
  let count = 0;
  const call = async (): Promise<void> => {
    do {
      const at = count++;
      const key = keys[at % keys.length] ?? "";
      await producer.send({ topic, key, value: values[at % values.length] ?? EMPTY });
    } while (performance.now() - startMs < durationMs);
  };
  await Promise.all(Array.from({ length: CALLERS_PER_PROCESS }, call));
  return [performance.now() - startMs, count];
}

async function fill({ phase, topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
  const { keys, values } = recordPool(valueBytes);
  const options = phase === "fill" ? {} : { maxBatchBytes: SINGLE_BATCH_BYTES };
  const headers = phase === "fillWithHeaders" ? HEADERS : {};
  await using producer = client.producer(options);
  const startMs = performance.now();
  for (let at = 0; at < recordCount; at++) {
    const key = keys[at % keys.length] ?? "";
    await producer.enqueue({ topic, key, headers, value: values[at % values.length] ?? EMPTY });
    // Records must not expire in the buffer.
    if (phase !== "fill" && at % FLUSH_COUNT === 0) await producer.flush();
  }
  await producer.flush();
  return [performance.now() - startMs, recordCount];
}

async function replay({ topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
  const startMs = performance.now();
  let bytes = 0;
  for await (const batch of client.replay({ topic }).batches({ max: POLL_COUNT })) {
    for (const record of batch) bytes += record.value?.length ?? 0;
  }
  if (bytes !== valueBytes * recordCount) throw new Error(`replayed ${bytes} bytes`);
  return [performance.now() - startMs, recordCount];
}

async function replayJson({ topic, amount: recordCount }: Step): Promise<number[]> {
  const startMs = performance.now();
  let count = 0;
  for await (const record of client.replay({ topic })) {
    if (Number.isInteger(record.json<{ amount: number }>().amount)) count++;
  }
  if (count !== recordCount) throw new Error(`replayed ${count} events`);
  return [performance.now() - startMs, recordCount];
}

async function group({ topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
  const name = `${topic}-${performance.now()}`;
  await using consumer = client.consumer({ group: name, topics: [topic], fromBeginning: true });
  let startMs: number | undefined;
  let bytes = 0;
  for await (const batch of consumer.batches({ max: POLL_COUNT })) {
    startMs ??= performance.now();
    for (const record of batch) bytes += record.value?.length ?? 0;
    if (bytes >= valueBytes * recordCount) return [performance.now() - startMs, recordCount];
  }
  throw new Error(`read ${bytes} bytes`);
}

async function groupRun({ topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
  const { answer, onRecord } = timedRead(recordCount);
  const name = `${topic}-${performance.now()}`;
  const consumer = client.consumer({ group: name, topics: [topic], fromBeginning: true });
  const running = consumer.run({
    handler: ({ value }) => {
      if (value?.length !== valueBytes) throw new Error(`a value of ${value?.length} bytes`);
      onRecord();
    },
  });
  await Promise.all([running, answer.then(() => consumer.close())]);
  return answer;
}

async function latency({ topic, valueBytes, amount: count }: Step): Promise<number[]> {
  await using consumer = client.consumer({ group: topic, topics: [topic], fromBeginning: true });
  await using producer = client.producer();
  const sending = openLoop({ count, perSecond: 1_000 }, (at) => {
    const value = Buffer.alloc(valueBytes);
    value.writeDoubleBE(performance.now());
    return producer.send({ topic, key: `customer-${at}`, value });
  });
  const timesMs: number[] = [];
  for await (const { value } of consumer) {
    if (value === null) throw new Error("a record without its time");
    timesMs.push(performance.now() - new DataView(value.buffer).getFloat64(value.byteOffset));
    if (timesMs.length === count) break;
  }
  await sending;
  return timesMs;
}

await serveSteps({
  sendBatch,
  send,
  enqueue,
  awaitSend,
  fill,
  fillSingly: fill,
  fillWithHeaders: fill,
  replay,
  replayJson,
  group,
  groupRun,
  latency,
});
