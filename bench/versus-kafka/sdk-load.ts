// The load program for Stratalog's SDK; ../kafka/step.ts says what it reads and prints.
import process from "node:process";
import { connect } from "@stratalog/client";
import { openLoop } from "../canonical/open-loop.ts";
import { CALL_COUNT } from "../canonical/produce-load.ts";
import { recordPool } from "../canonical/records.ts";
import { type Step, serveSteps } from "../kafka/step.ts";
import { timedLoad, timedRead } from "../kafka/timed-load.ts";

const EMPTY = new Uint8Array(0);

await using client = connect({ brokers: process.argv.slice(2) });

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
      const room = producer.enqueue({ topic, key, value });
      if (room !== undefined) await room;
    }
  } while (performance.now() - startMs < durationMs);
  await producer.flush();
  return [performance.now() - startMs, at];
}

async function replay({ topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
  const startMs = performance.now();
  let bytes = 0;
  // By batches, as the Java client's `poll` returns them.
  for await (const batch of client.replay({ topic }).batches()) {
    for (const record of batch) bytes += record.value?.length ?? 0;
  }
  if (bytes !== valueBytes * recordCount) throw new Error(`replayed ${bytes} bytes`);
  return [performance.now() - startMs, recordCount];
}

async function group({ topic, valueBytes, amount: recordCount }: Step): Promise<number[]> {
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

await serveSteps({ sendBatch, send, enqueue, replay, group, latency });
