// kafkajs as a pipeline: see ../README.md.
import process from "node:process";
import kafkajs from "kafkajs";

const { Kafka, logLevel, Partitioners } = kafkajs;
const [bootstrap, input, output, groupId, transactionalId] = process.argv.slice(2);
const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING });

function fail(error) {
  console.error(String(error));
  process.exit(1);
}

const producer = kafka.producer({
  transactionalId,
  maxInFlightRequests: 1,
  createPartitioner: Partitioners.DefaultPartitioner,
});
await producer.connect();
// kafkajs does not ask for stable offsets. The first transaction ends what a predecessor has left
// open, so it comes before the consumer reads the group's offsets.
await (await producer.transaction()).abort();

async function copy({ batch: { partition, messages } }) {
  const transaction = await producer.transaction();
  const outputs = messages.map(({ value }) => ({ partition, value: `${value}|copied` }));
  await transaction.send({ topic: output, messages: outputs });
  const offset = String(Number(messages.at(-1).offset) + 1);
  const topics = [{ topic: input, partitions: [{ partition, offset }] }];
  await transaction.sendOffsets({ consumerGroupId: groupId, topics });
  await transaction.commit();
}

const consumer = kafka.consumer({ groupId, sessionTimeout: 6_000, heartbeatInterval: 1_000 });
consumer.on(consumer.events.CRASH, ({ payload }) => fail(payload.error));
await consumer.subscribe({ topic: input, fromBeginning: true });
await consumer.run({ autoCommit: false, eachBatch: (payload) => copy(payload).catch(fail) });
