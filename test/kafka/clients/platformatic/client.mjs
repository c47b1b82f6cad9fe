// @platformatic/kafka as ../README.md asks: create, produce, transact, read and consume.
import process from "node:process";
import { createInterface } from "node:readline";
import {
  Admin,
  compatibilityPartitioner,
  Consumer,
  Producer,
  stringSerializers,
} from "@platformatic/kafka";

const [command, bootstrap, topic, ...rest] = process.argv.slice(2);
const connection = { clientId: "scenario", bootstrapBrokers: bootstrap.split(",") };

async function create(partitions) {
  const admin = new Admin(connection);
  await admin.createTopics({ topics: [topic], partitions: Number(partitions) });
  await admin.close();
}

async function produce(compression) {
  const producer = new Producer({
    ...connection,
    idempotent: true,
    compression,
    serializers: stringSerializers,
    // Its default places some keys elsewhere than Kafka's Java client does.
    partitioner: compatibilityPartitioner,
  });
  // One record a call, and one call at a time. A call for several partitions is repeated at one
  // broker only, and calls at the same time have the same sequence numbers.
  for await (const line of createInterface({ input: process.stdin })) {
    const record = JSON.parse(line);
    await producer.send({ messages: [{ ...record, topic, timestamp: BigInt(record.timestamp) }] });
    console.log(line);
  }
  await producer.close();
}

async function transact(transactionalId, groupId) {
  const options = { transactionalId, idempotent: true, serializers: stringSerializers };
  // This is also the timeout of a transaction, by default 5 s.
  const producer = new Producer({ ...connection, ...options, timeout: 60_000 });
  const consumer = new Consumer({ ...connection, groupId });
  let transaction;
  for await (const line of createInterface({ input: process.stdin })) {
    const [step, value] = line.split(" ");
    if (step === "begin") transaction = await producer.beginTransaction();
    if (step === "send") await transaction.send({ messages: [{ topic, value }] });
    if (step === "offset") {
      const message = await messageAt(consumer, BigInt(value) - 1n);
      await transaction.addConsumer(consumer);
      await transaction.addOffset(message);
    }
    if (step === "commit") await transaction.commit();
    if (step === "abort") await transaction.abort();
    console.log(step);
  }
  await producer.close();
  await consumer.close(true);
}

/** A transaction takes an offset only from a message that a member has read. */
async function messageAt(consumer, offset) {
  const start = { mode: "manual", offsets: [{ topic, partition: 0, offset }] };
  const messages = await consumer.consume({
    topics: [topic],
    autocommit: false,
    maxWaitTime: 100,
    ...start,
  });
  for await (const message of messages) {
    if (message.offset === offset) return message;
  }
  throw new Error(`there is no message at offset ${offset}`);
}

async function consume(groupId, sessionTimeout) {
  const consumer = new Consumer({ ...connection, groupId, sessionTimeout: Number(sessionTimeout) });
  await show(consumer, { mode: "committed", fallbackMode: "earliest" });
}

async function read(sinceMs) {
  const consumer = new Consumer({ ...connection, groupId: `read-${process.pid}` });
  const ends = await consumer.listOffsets({ topics: [topic] });
  const found = await consumer.listOffsets({ topics: [topic], timestamp: BigInt(sinceMs) });
  const offsets = found.get(topic).map((offset, partition) => {
    return { topic, partition, offset: offset < 0n ? ends.get(topic)[partition] : offset };
  });
  await show(consumer, { mode: "manual", offsets });
}

async function show(consumer, start) {
  process.once("SIGTERM", () => void consumer.close(true));
  const text = (bytes) => bytes?.toString() ?? null;
  for await (const message of await consumer.consume({ topics: [topic], ...start })) {
    const record = {
      partition: message.partition,
      offset: Number(message.offset),
      timestamp: Number(message.timestamp),
      key: text(message.key),
      value: text(message.value),
      headers: Object.fromEntries(
        [...message.headers].map(([name, value]) => [text(name), text(value)]),
      ),
    };
    console.log(JSON.stringify(record));
  }
}

await { create, produce, transact, read, consume }[command](...rest);
