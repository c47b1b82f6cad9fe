import { connect, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { present } from "@stratalog/base";
import kafkajs, { type Kafka, type Transaction } from "kafkajs";
import {
  type ClientLibrary,
  type Instance,
  REQUEST_TIMEOUT_MS,
  TOPIC,
  TRANSACTION_TIMEOUT_MS,
} from "./client-library.ts";

const retry = { initialRetryTime: 50, maxRetryTime: 400, retries: 8 };
const RESTART_MS = 200;

/** A client that can be taken off the network for good; `disconnect` leaves retries running. */
function pluggedIn(brokers: readonly string[]): { kafka: Kafka; unplug: () => void } {
  const plug = new AbortController();
  const sockets = new Set<Socket>();
  const kafka = new kafkajs.Kafka({
    brokers: [...brokers],
    logLevel: kafkajs.logLevel.NOTHING,
    requestTimeout: REQUEST_TIMEOUT_MS,
    retry,
    socketFactory: ({ host, port, onConnect }) => {
      plug.signal.throwIfAborted();
      const socket = connect({ host, port, noDelay: true }, onConnect);
      sockets.add(socket);
      return socket.on("close", () => sockets.delete(socket));
    },
  });
  const unplug = (): void => {
    plug.abort();
    for (const socket of sockets) socket.destroy();
  };
  return { kafka, unplug };
}

async function start(brokers: readonly string[], transactionalId: string): Promise<Instance> {
  const { kafka, unplug } = pluggedIn(brokers);
  const producer = kafka.producer({
    transactionalId,
    transactionTimeout: TRANSACTION_TIMEOUT_MS,
    maxInFlightRequests: 1,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    retry,
  });
  const close = (): void => {
    unplug();
    producer.disconnect().catch(() => "its sockets are closed");
  };
  try {
    await producer.connect();
    // The first transaction takes the id over; an empty one sends nothing else.
    await (await producer.transaction()).abort();
  } catch (error) {
    close();
    throw error;
  }
  let open: Transaction | undefined;
  const transaction = (): Transaction => present(open, "a transaction");
  // Calls at the same time would have several AddPartitionsToTxn in flight.
  let sending: Promise<unknown> = Promise.resolve();
  return {
    begin: async () => void (open = await producer.transaction()),
    send: (partition, value) => {
      const sent = sending.then(async () => {
        const messages = [{ partition, value }];
        const [place] = await transaction().send({ topic: TOPIC, messages });
        return Number(present(place, "an acknowledgement").baseOffset);
      });
      sending = sent;
      return sent;
    },
    commitOffset: (offset) => {
      const topics = [{ topic: TOPIC, partitions: [{ partition: 0, offset: String(offset) }] }];
      return transaction().sendOffsets({ consumerGroupId: transactionalId, topics });
    },
    commit: async () => {
      await transaction().commit();
      return "committed";
    },
    abort: () => transaction().abort(),
    close,
  };
}

/**
 * kafkajs keeps its epoch after a batch that it has given up, and with any broker that batch may
 * then arrive in its next transaction. So a failed `send` ends its instance.
 */
export function kafkajsLibrary(brokers: readonly string[]): ClientLibrary {
  const { kafka } = pluggedIn(brokers);
  const consumer = kafka.consumer({
    groupId: "kafkajs-reader",
    maxWaitTimeInMs: 500,
    sessionTimeout: 6_000,
    rebalanceTimeout: 6_000,
    heartbeatInterval: 1_000,
    retry,
  });
  return {
    name: "kafkajs",
    requestKinds: ["end", "produce", "add", "offsets", "add group"],
    outlivesFailedSend: false,
    outlivesUnknown: false,
    exemptKinds: ["offsets", "add group"],
    start: (transactionalId) => start(brokers, transactionalId),
    async read(listener) {
      consumer.on(consumer.events.GROUP_JOIN, () => listener.onRebalance());
      const run = (): Promise<void> =>
        consumer.run({
          eachMessage: async ({ partition, message }) =>
            listener.onRecord(partition, Number(message.offset), String(message.value)),
        });
      consumer.on(consumer.events.CRASH, ({ payload: { restart, error } }) => {
        if (restart) return;
        // kafkajs gives up when no broker names a coordinator, as during an election.
        if (!error.message.includes("Failed to find group coordinator")) listener.onFailure(error);
        else
          void delay(RESTART_MS)
            .then(run)
            .catch((again: Error) => listener.onFailure(again));
      });
      await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
      await run();
    },
  };
}
