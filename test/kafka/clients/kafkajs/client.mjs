// kafkajs as ../README.md asks: create, produce, transact, read and consume.
import process from "node:process";
import { createInterface } from "node:readline";
import kafkajs from "kafkajs";
import "./codecs.mjs";

const { CompressionTypes, Kafka, logLevel, Partitioners } = kafkajs;

const CODECS = {
  none: CompressionTypes.None,
  gzip: CompressionTypes.GZIP,
  snappy: CompressionTypes.Snappy,
  lz4: CompressionTypes.LZ4,
  zstd: CompressionTypes.ZSTD,
};

const [command, bootstrap, topic, ...rest] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: bootstrap.split(","),
  // The default of one second is too short for a busy machine.
  connectionTimeout: 60_000,
  logLevel: logLevel.ERROR,
});

async function create(partitions) {
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: Number(partitions) }] });
  await admin.disconnect();
}

async function produce(codec) {
  const producer = kafka.producer({
    idempotent: true,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  // One record a call, and one call at a time. A call for several partitions can lose records when
  // one of their leaders fails: kafkajs does not repeat them at a broker that has answered already.
  for await (const line of createInterface({ input: process.stdin })) {
    await producer.send({ topic, compression: CODECS[codec], messages: [JSON.parse(line)] });
    console.log(line);
  }
  await producer.disconnect();
}

async function transact(transactionalId, consumerGroupId) {
  const producer = kafka.producer({
    transactionalId,
    idempotent: true,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  let transaction;
  for await (const line of createInterface({ input: process.stdin })) {
    const [step, value] = line.split(" ");
    if (step === "begin") transaction = await producer.transaction();
    if (step === "send") await transaction.send({ topic, messages: [{ value }] });
    if (step === "offset") {
      const topics = [{ topic, partitions: [{ partition: 0, offset: value }] }];
      await transaction.sendOffsets({ consumerGroupId, topics });
    }
    if (step === "commit") await transaction.commit();
    if (step === "abort") await transaction.abort();
    console.log(step);
  }
  await producer.disconnect();
}

async function consume(groupId, sessionTimeoutMs) {
  // kafkajs sends a heartbeat only between fetches, so by default a member may be silent for 8 s.
  const pace = { maxWaitTimeInMs: 500, heartbeatInterval: 500 };
  const consumer = kafka.consumer({ groupId, sessionTimeout: Number(sessionTimeoutMs), ...pace });
  await consumer.subscribe({ topic, fromBeginning: true });
  await show(consumer);
}

/** kafkajs reads in groups only: this one has a single member, which begins at the offsets. */
async function read(sinceMs) {
  const admin = kafka.admin();
  const places = await admin.fetchTopicOffsetsByTimestamp(topic, Number(sinceMs));
  await admin.disconnect();
  const consumer = kafka.consumer({ groupId: `read-${process.pid}` });
  await consumer.subscribe({ topic });
  void show(consumer);
  for (const { partition, offset } of places) consumer.seek({ topic, partition, offset });
}

async function show(consumer) {
  process.once("SIGTERM", () => void consumer.disconnect());
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      const { offset, timestamp, key, value, headers } = message;
      const record = {
        partition,
        offset: Number(offset),
        timestamp: Number(timestamp),
        key: key?.toString() ?? null,
        value: value?.toString() ?? null,
        headers: Object.fromEntries(
          Object.entries(headers).map(([name, bytes]) => [name, bytes.toString()]),
        ),
      };
      console.log(JSON.stringify(record));
    },
  });
}

await { create, produce, transact, read, consume }[command](...rest);
