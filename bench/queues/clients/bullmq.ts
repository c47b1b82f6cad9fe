import { Queue, Worker } from "bullmq";
import { type Document, QUEUE, type QueueClient, type Target } from "../queue-client.ts";

/** Each slot waits for an answer of Redis between two jobs, so slots are what shares a sync. */
const CONCURRENCY = 200;

/** BullMQ on ioredis. It keeps no job that is done. */
export async function open({ ports }: Target): Promise<QueueClient> {
  const connection = { host: "127.0.0.1", port: ports[0] ?? 0 };
  const defaultJobOptions = { removeOnComplete: true };
  const queue = new Queue<Document>(QUEUE, { connection, defaultJobOptions });
  await queue.waitUntilReady();
  return {
    openBulksMax: 4,
    add: (data) => queue.add("job", data),
    addBulk: (jobs) => queue.addBulk(jobs.map((data) => ({ name: "job", data }))),
    work(handler) {
      const options = { connection, concurrency: CONCURRENCY };
      return new Worker<Document>(
        QUEUE,
        async (job) => handler(job.data),
        options,
      ).waitUntilReady();
    },
    countLeft: () => queue.getJobCountByTypes("wait", "active", "delayed", "failed"),
  };
}
