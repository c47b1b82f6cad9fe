import { readFileSync } from "node:fs";
import kafkajs from "kafkajs";
import { type Trial, times } from "./trial.ts";

const topic = "orders";
const VALUE = Buffer.alloc(1024, "v");
const RECORDS = times(256, () => ({ value: VALUE }));
/** Each producer makes these calls at once, which is 4 MiB. */
const CALL_COUNT = 16;

/** `size` producers, each with its own connections, write a burst at the same moment. */
export async function measureProducers(trial: Trial, size: number): Promise<void> {
  await trial.cluster.startAll();
  await trial.connect().admin().createTopic({ name: topic, partitions: 24 });
  const ours = times(size, () => trial.connect().producer());
  const sends = ours.map((producer) => () => producer.sendBatch({ topic, records: RECORDS }));
  await Promise.all(sends.map((send) => send()));
  await trial.step("each sends 4 MiB at once", () => burst(sends));

  const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
  const theirs = times(size, () => trial.kafka().producer({ createPartitioner }));
  await Promise.all(theirs.map((producer) => producer.connect()));
  await trial.step("the same with kafkajs", () =>
    burst(theirs.map((producer) => () => producer.send({ topic, messages: RECORDS }))),
  );
  await Promise.all(theirs.map((producer) => producer.disconnect()));

  await trial.cluster.broker(3).kill();
  await trial.step("the same as a broker is killed", () => burst(sends));
}

/** Makes the calls, and says how often their bytes have crossed the network. */
async function burst(sends: readonly (() => Promise<unknown>)[]): Promise<string> {
  const before = writtenBytes();
  await Promise.all(sends.flatMap((send) => times(CALL_COUNT, send)));
  const valueBytes = sends.length * CALL_COUNT * RECORDS.length * VALUE.length;
  return `sent ${((writtenBytes() - before) / valueBytes).toFixed(2)} times`;
}

function writtenBytes(): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync("/proc/self/io", "utf8"))?.[1]);
}
