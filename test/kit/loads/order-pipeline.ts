// A small shop with each kind of consumer. Every result has the value of its order.
//
//   orders --group billing--> invoices, and jobs in mail --queue mail--> receipts
//   orders --transform audit--> ledger
import type { Stratalog } from "@stratalog/client";
import { replayAll } from "./acknowledged-load.ts";

export const RESULT_TOPICS = ["invoices", "receipts", "ledger"] as const;
export const PIPELINE_TOPICS = ["orders", "mail", ...RESULT_TOPICS] as const;

/** Creates the topics with tiered storage, and the queue, which deletes the jobs that are done. */
export async function createPipeline(
  log: Stratalog,
  partitions: number,
  uploadIntervalMs: () => number,
): Promise<void> {
  for (const name of PIPELINE_TOPICS) {
    const config = {
      "remote.storage.enable": "true",
      "remote.upload.interval.ms": String(uploadIntervalMs()),
      "remove.done": String(name === "mail"),
    };
    await log.admin().createTopic({ name, partitions, config });
  }
  await log.admin().createQueue({ name: "mail" });
}

/** Runs the consumers until the client is closed. One that fails shows as missing results. */
export async function startPipeline(log: Stratalog): Promise<void> {
  const [producer, mail] = [log.producer(), log.queue({ name: "mail" })];
  const consumer = (group: string) =>
    log.consumer({ group, topics: ["orders"], fromBeginning: true });
  void Promise.allSettled([
    consumer("billing").run({
      handler: ({ key, value }) =>
        Promise.all([producer.send({ topic: "invoices", key, value }), mail.add({ key, value })]),
    }),
    consumer("audit").transform({ handler: ({ key, value }) => [{ topic: "ledger", key, value }] }),
  ]);
  await mail.work({
    concurrency: 8,
    handler: ({ key, value }) => producer.send({ topic: "receipts", key, value }),
  });
}

/** Whether the groups have committed every order, and no job is left to run now. */
export async function isPipelineIdle(log: Stratalog): Promise<boolean> {
  for (const group of ["billing", "audit"]) {
    const lags = await log
      .admin()
      .groupLag(group)
      .catch(() => []);
    if (lags.length === 0 || lags.some(({ end, committed }) => (committed ?? 0n) !== end))
      return false;
  }
  const { waiting, locked, retrying } = await log.queue({ name: "mail" }).counts();
  return waiting + locked + retrying === 0;
}

/** For each topic of results: how many orders have none there, and how many are duplicates. */
export async function pipelineResults(log: Stratalog) {
  const valuesOf = async (topic: string) => [...(await replayAll(log, topic)).values()];
  const orders = await valuesOf("orders");
  const results: Record<string, { missing: number; repeated: number }> = {};
  for (const topic of RESULT_TOPICS) {
    const values = await valuesOf(topic);
    const distinct = new Set(values);
    const missing = orders.filter((order) => !distinct.has(order)).length;
    results[topic] = { missing, repeated: values.length - distinct.size };
  }
  return { orderCount: orders.length, results };
}
