import { randomUUID } from "node:crypto";
import { Consumer, Producer } from "@platformatic/kafka";
import kafkajs from "kafkajs";

/** Both libraries wait for their last fetch when they close, by default for 5 s. */
const FETCH_WAIT_MS = 100;
/** As in the Java client. By default both libraries commit after every fetch. */
const COMMIT_INTERVAL_MS = 5_000;

/** A record as both libraries take it. */
export interface Message {
  readonly topic: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

interface Sender extends AsyncDisposable {
  /** Resolves when all records are acknowledged with `acks=all`. */
  send(messages: Message[]): Promise<unknown>;
}

/** One topic through a client library. */
export interface TopicClient {
  producer(): Promise<Sender>;
  /** Resolves when it has joined a new group, which reads from the first record. */
  consumer(onValue: (value: Buffer | null) => void): Promise<AsyncDisposable>;
}

/** A topic through kafkajs. */
export function kafkajsClient(brokers: string[], topic: string): TopicClient {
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
export function platformaticClient(bootstrapBrokers: string[], topic: string): TopicClient {
  const connection = { clientId: "bench", bootstrapBrokers };
  return {
    async producer() {
      const producer = new Producer({ ...connection, acks: -1 });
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
