import { randomUUID } from "node:crypto";
import { Consumer, Producer } from "@platformatic/kafka";
import kafkajs from "kafkajs";
import type { Step } from "./step.ts";
import { COMMIT_INTERVAL_MS, FETCH_WAIT_MS, type TopicClient } from "./topic-client.ts";

/** A topic through kafkajs, without compression. */
export function kafkajsClient({ bootstrap, topic }: Step): TopicClient {
  const brokers = bootstrap.split(",");
  const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING });
  return {
    async producer() {
      const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
      const producer = kafka.producer({ createPartitioner });
      await producer.connect();
      return {
        send: (messages) => producer.send({ topic, messages }),
        [Symbol.asyncDispose]: () => producer.disconnect(),
      };
    },
    async consumer(onValue) {
      const consumer = kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: FETCH_WAIT_MS });
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        autoCommitInterval: COMMIT_INTERVAL_MS,
        eachBatch: ({ batch }) => {
          for (const message of batch.messages) onValue(message.value);
          return Promise.resolve();
        },
      });
      return { [Symbol.asyncDispose]: () => consumer.disconnect() };
    },
  };
}

/** A topic through @platformatic/kafka. */
export function platformaticClient({ bootstrap, topic, codec }: Step): TopicClient {
  const connection = { clientId: "bench", bootstrapBrokers: bootstrap.split(",") };
  return {
    async producer() {
      const producer = new Producer({ ...connection, acks: -1, compression: codec });
      await producer.metadata({ topics: [topic] });
      return {
        send: (messages) => producer.send({ messages }),
        [Symbol.asyncDispose]: () => producer.close(),
      };
    },
    async consumer(onValue) {
      const consumer = new Consumer({
        ...connection,
        groupId: randomUUID(),
        maxWaitTime: FETCH_WAIT_MS,
        autocommit: COMMIT_INTERVAL_MS,
      });
      const stream = await consumer.consume({ topics: [topic], mode: "earliest" });
      stream.on("data", (message) => onValue(message.value));
      return { [Symbol.asyncDispose]: async () => consumer.close(true) };
    },
  };
}
