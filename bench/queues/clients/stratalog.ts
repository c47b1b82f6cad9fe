import { connect } from "@stratalog/client";
import { type Document, QUEUE, type QueueClient, type Target } from "../queue-client.ts";

const CONCURRENCY = 200;

/** The SDK with its defaults. */
export function open({ ports }: Target): Promise<QueueClient> {
  const log = connect({ brokers: ports.map((port) => `127.0.0.1:${port}`) });
  const queue = log.queue({ name: QUEUE });
  return Promise.resolve({
    openBulksMax: 16,
    add: (value) => queue.add({ value }),
    addBulk: (jobs) => queue.addBatch(jobs.map((value) => ({ value }))),
    work: (handler) =>
      queue.work({
        concurrency: CONCURRENCY,
        handler: async (job) => handler(job.json() as Document),
      }),
    async countLeft() {
      const { waiting, delayed, locked, retrying, dead } = await queue.counts();
      return waiting + delayed + locked + retrying + dead;
    },
  });
}
