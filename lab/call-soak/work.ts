import { randomUUID } from "node:crypto";
import type { Stratalog } from "@stratalog/client";
import { PATIENCE_MS, type Stage } from "./stage.ts";

/** One kind of work, which the soak repeats. */
export interface Work {
  /** Its part of all calls, in thousandths. Costly work has a small one. */
  readonly share: number;
  /** The calls of a client library that one `run` makes at least. */
  readonly callCount: number;
  readonly concurrency: number;
  /** `serial` is different for each run. */
  run(stage: Stage, serial: number): Promise<unknown>;
}

/** Applications have a bounded number of entities here, so that a view of them levels off. */
const ACCOUNT_COUNT = 2_000;
const ROLLBACK = new Error("rolled back on purpose");

export const WORK: Readonly<Record<string, Work>> = {
  sends: {
    share: 682,
    callCount: 1,
    concurrency: 1_000,
    run: ({ producer, signal }, serial) =>
      producer.send({ topic: "orders", key: `order-${serial}`, value: serial }, { signal }),
  },
  "relayed-sends": {
    share: 200,
    callCount: 1,
    concurrency: 400,
    run: ({ relayedProducer, signal }, serial) =>
      relayedProducer.send({ topic: "orders", value: serial }, { signal }),
  },
  "kafka-sends": {
    share: 10,
    callCount: 1,
    concurrency: 10,
    run: ({ kafkaProducer }, serial) =>
      kafkaProducer.send({ topic: "prices", messages: [{ key: `${serial}`, value: "1" }] }),
  },
  jobs: {
    share: 50,
    callCount: 2,
    concurrency: 100,
    async run({ mail, signal }, serial) {
      const { address } = await mail.add({ key: `tenant-${serial}`, value: serial }, { signal });
      await mail.result(address, { signal });
    },
  },
  "dead-and-cancelled-jobs": {
    share: 1.8,
    callCount: 3,
    concurrency: 4,
    async run({ mail }, serial) {
      await mail.add({ value: -1 });
      await mail.cancel((await mail.add({ value: serial, delayMs: 3_600_000 })).address);
    },
  },
  "streams-and-views": {
    share: 40,
    callCount: 4,
    concurrency: 50,
    async run({ bank, view, signal }, serial) {
      const key = `account-${serial % ACCOUNT_COUNT}`;
      const stored = await bank.update(key, { id: randomUUID(), decide: () => [serial], signal });
      await view.waitFor(stored, { signal });
      view.get(key);
      await bank.read(key, { signal });
    },
  },
  transactions: {
    share: 4,
    callCount: 2,
    concurrency: 4,
    async run({ producer, signal }, serial) {
      const ended = producer.transaction(
        async (transaction) => {
          await transaction.send({ topic: "carts", value: serial });
          if (serial % 4 === 0) throw ROLLBACK;
        },
        { signal },
      );
      await ended.catch((error: unknown) => {
        if (error !== ROLLBACK) throw error;
      });
    },
  },
  transfers: {
    share: 1.2,
    callCount: 3,
    concurrency: 1,
    run: ({ log, ledger }, serial) =>
      log.updateStreams(async (transaction) => {
        for (const side of ["from", "to"]) {
          await transaction.update(ledger, `${side}-${serial % 100}`, { decide: () => [serial] });
        }
      }),
  },
  replays: {
    share: 2,
    callCount: 1,
    concurrency: 4,
    async run({ log, relayed, signal }, serial) {
      const replay = (serial % 3 === 0 ? relayed : log).replay({ topic: "greetings", signal });
      // Half of the replays are left before their end.
      for await (const _ of replay) if (serial % 2 === 0) break;
    },
  },
  administration: {
    share: 4,
    callCount: 5,
    concurrency: 2,
    async run({ admin, relayed, mail, signal }) {
      await admin.describeCluster({ signal });
      await admin.groupLag("billing", { signal });
      await admin.listOffsets({ topic: "orders", at: "latest" });
      await relayed.admin().describeTopic("orders", { signal });
      await mail.counts();
    },
  },
  groups: {
    share: 1.6,
    callCount: 4,
    concurrency: 3,
    run: ({ log }, serial) => useGroup(log, `group-${serial}`),
  },
  "passing-clients": {
    share: 2.4,
    callCount: 8,
    concurrency: 2,
    async run({ connectBy }, serial) {
      await using log = connectBy(serial % 2 === 0 ? "direct" : "entry", `client-${serial}`);
      await log.producer().send({ topic: "invoices", value: serial });
      await log.queue({ name: "mail" }).add({ value: serial });
      await useGroup(log, `group-${serial}`);
    },
  },
  "passing-kafka-clients": {
    share: 0.6,
    callCount: 8,
    concurrency: 2,
    async run({ kafkaAs, admin }, serial) {
      const [kafka, groupId] = [kafkaAs(`kafka-${serial}`), `kafka-${serial}`];
      const producer = kafka.producer({ idempotent: true });
      await producer.connect();
      await producer.send({ topic: "prices", messages: [{ value: "1" }] });
      await producer.disconnect();
      const consumer = kafka.consumer({
        groupId,
        sessionTimeout: PATIENCE_MS,
        maxWaitTimeInMs: 50,
      });
      await consumer.subscribe({ topics: ["greetings"], fromBeginning: true });
      await new Promise((resolve, reject) => {
        consumer.run({ eachBatch: async (batch) => resolve(batch) }).catch(reject);
      });
      await consumer.disconnect();
      await admin.deleteGroup(groupId);
    },
  },
  "passing-topics": {
    share: 0.4,
    callCount: 8,
    concurrency: 1,
    async run({ cluster, log, admin, producer }, serial) {
      const name = `scratch-${serial}`;
      await admin.createQueue({ name, partitions: 1 });
      await producer.send({ topic: name, key: "a", value: serial });
      const queue = log.queue({ name });
      for await (const job of queue) {
        await job.done();
        break;
      }
      await queue.close();
      const view = await log.materialize({ topic: name, fold: () => 1, follow: true });
      await view.close();
      await cluster.broker(1 + (serial % cluster.brokers.length)).get("/metrics");
      await admin.deleteTopic(name, { now: true });
    },
  },
};

/** The whole life of a consumer group. */
async function useGroup(log: Stratalog, group: string): Promise<void> {
  const consumer = log.consumer({ group, topics: ["greetings"], from: "earliest" });
  for await (const _ of consumer) break;
  await consumer.close({ timeoutMs: PATIENCE_MS });
  await log.admin().deleteGroup(group);
}
