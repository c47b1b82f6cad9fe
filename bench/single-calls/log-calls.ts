import { connect } from "@stratalog/client";
import type { Target } from "../queues/queue-client.ts";
import type { Call } from "./caller.ts";

/** Entities stop growing here, so that a faster build does not have to read longer histories. */
const EVENTS_PER_ENTITY = 5;

/** Creates the topics for the calls that only Stratalog has. `update` writes what `read` reads. */
export async function logCalls({ ports }: Target): Promise<Record<string, Call>> {
  const log = connect({ brokers: ports.map((port) => `127.0.0.1:${port}`) });
  await log.admin().createTopic({ name: "events", partitions: 3 });
  await log.admin().createTopic({ name: "entities", partitions: 3, keyIndex: true });
  const producer = log.producer();
  const stream = log.stream({ topic: "entities" });
  let newestEntity = 0;
  return {
    "await send": (value, serial) => producer.send({ topic: "events", key: `${serial}`, value }),
    "await stream.update": (value, serial) => {
      newestEntity = Math.floor(serial / EVENTS_PER_ENTITY);
      const counter = { initial: 0, fold: (count: number) => count + 1, decide: () => [value] };
      return stream.update(`${newestEntity}`, counter);
    },
    "await stream.read": (_, serial) => stream.read(`${serial % (newestEntity + 1)}`),
    "await transaction, two sends": (value, serial) => {
      const keys = [`from-${serial}`, `to-${serial}`];
      return producer.transaction((tx) => {
        return Promise.all(keys.map((key) => tx.send({ topic: "events", key, value })));
      });
    },
  };
}
