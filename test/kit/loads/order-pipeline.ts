// A small shop with each kind of consumer. Every result has the value of its order.
//
//   orders --group billing--> invoices, and jobs in mail --queue mail--> receipts
//   orders --transform audit--> ledger
//   orders --transform pricing--> priced --transform booking--> bookings
//
// The handler of pricing also appends events to accounts, and adds jobs:
//
//   shipping --queue shipping--> parcels
import type { Stratalog } from "@stratalog/client";
import { replayAll } from "./acknowledged-load.ts";

/** The group or queue that writes each topic of results. */
export const RESULT_WRITERS: Readonly<Record<string, string>> = {
  invoices: "billing",
  receipts: "mail",
  ledger: "audit",
  priced: "pricing",
  accounts: "pricing",
  parcels: "shipping",
  bookings: "booking",
};
export const PIPELINE_GROUPS = ["billing", "audit", "pricing", "booking"];
const QUEUES = ["mail", "shipping"];
const RESULT_TOPICS = Object.keys(RESULT_WRITERS);
export const PIPELINE_TOPICS = ["orders", ...QUEUES, ...RESULT_TOPICS];

/** Creates the topics with tiered storage, and the queues, which delete the jobs that are done. */
export async function createPipeline(
  log: Stratalog,
  partitions: number,
  uploadIntervalMs: () => number,
  { hasIds = false } = {},
): Promise<void> {
  for (const name of PIPELINE_TOPICS) {
    const config = {
      "remote.storage.enable": "true",
      "remote.upload.interval.ms": String(uploadIntervalMs()),
      "remove.done": String(QUEUES.includes(name)),
    };
    const keyIndex = name === "accounts";
    await log.admin().createTopic({ name, partitions, config, keyIndex, deduplication: hasIds });
  }
  for (const name of QUEUES) await log.admin().createQueue({ name });
}

/** Runs the consumers until the client is closed. One that fails shows as missing results. */
export async function startPipeline(log: Stratalog, { hasIds = false } = {}): Promise<void> {
  const [mail, shipping] = [log.queue({ name: "mail" }), log.queue({ name: "shipping" })];
  const [producer, accounts] = [log.producer(), log.stream({ topic: "accounts" })];
  const consumer = (group: string, topic = "orders") =>
    log.consumer({ group, topics: [topic], fromBeginning: true });
  const resultOf = (input: { text(): string | null }) => {
    const order = input.text() ?? "";
    return { key: order, value: order, ...(hasIds && { id: order }) };
  };
  void Promise.allSettled([
    consumer("billing").run({
      handler: (order) =>
        Promise.all([
          producer.send({ topic: "invoices", ...resultOf(order) }),
          mail.add(resultOf(order)),
        ]),
    }),
    consumer("audit").transform({ handler: (order) => ({ topic: "ledger", ...resultOf(order) }) }),
    consumer("pricing").transform({
      handler: async (order) => {
        const { key, value, ...options } = resultOf(order);
        await Promise.all([accounts.append(key, [value], options), shipping.add(resultOf(order))]);
        return { topic: "priced", ...resultOf(order) };
      },
    }),
    consumer("booking", "priced").transform({
      handler: (order) => ({ topic: "bookings", ...resultOf(order) }),
    }),
  ]);
  for (const [queue, topic] of [
    [mail, "receipts"],
    [shipping, "parcels"],
  ] as const) {
    await queue.work({
      concurrency: 8,
      handler: (job) => producer.send({ topic, ...resultOf(job) }),
    });
  }
}

/** Whether the groups have committed every order, and no job is left to run now. */
export async function isPipelineIdle(log: Stratalog): Promise<boolean> {
  for (const group of PIPELINE_GROUPS) {
    const lags = await log
      .admin()
      .groupLag(group)
      .catch(() => []);
    if (lags.length === 0 || lags.some(({ end, committed }) => (committed ?? 0n) !== end))
      return false;
    // A transaction's offsets can be committed before its records are readable.
    if ((await log.admin().listTransactions()).length > 0) return false;
  }
  for (const name of QUEUES) {
    const { waiting, locked, retrying } = await log.queue({ name }).counts();
    if (waiting + locked + retrying > 0) return false;
  }
  return true;
}

/** For each topic of results: how many orders have none there, and how many are duplicates. */
export async function pipelineResults(log: Stratalog) {
  const valuesOf = async (topic: string) => [...(await replayAll(log, topic)).values()];
  const orders = await valuesOf("orders");
  const results: Record<string, { missing: number; repeated: number }> = {};
  for (const topic of RESULT_TOPICS) {
    // A stream stores its events as JSON.
    const values = (await valuesOf(topic)).map((text) => text.replaceAll('"', ""));
    const distinct = new Set(values);
    const missing = orders.filter((order) => !distinct.has(order)).length;
    results[topic] = { missing, repeated: values.length - distinct.size };
  }
  return { orderCount: orders.length, results };
}
