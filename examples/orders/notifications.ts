import { json, string, type Stratalog, type Worker } from "@stratalog/client";
import { ORDERS, orderEvent } from "./events.ts";
import { type Service, startService } from "./services.ts";

/** Name of the queue, and of its topic. Jobs are keyed by order. */
export const NOTIFICATIONS = "notifications";

type Mail = "receipt" | "refund";

const QUEUE = { name: NOTIFICATIONS, key: string, value: json<Mail>() };

/** Turns payments and refunds into jobs. A customer who waits for money hears first. */
export async function startNotification(log: Stratalog): Promise<Service> {
  // Priorities count within a partition, and one partition serves any number of workers.
  await log.admin().createQueue({ name: NOTIFICATIONS, partitions: 1, ifNotExists: true });
  const queue = log.queue(QUEUE);
  return startService(log, "notification", async (order, { type }) => {
    if (type === "paid") await queue.add({ key: order, value: "receipt" });
    if (type === "refunded") await queue.add({ key: order, value: "refund", priority: 9 });
    return undefined;
  });
}

/**
 * Sends the mails, eight at a time. A slow or failing one holds up no other. A job may run twice,
 * so the outbox is a set.
 */
export function startMailer(log: Stratalog, outbox: Set<string>): Promise<Worker> {
  const producer = log.producer({ key: string, value: orderEvent });
  return log.queue(QUEUE).work({
    concurrency: 8,
    handler: async ({ key, value }) => {
      outbox.add(`${value} for ${key}`);
      if (value !== "receipt") return;
      await producer.send({ topic: ORDERS, key, value: { type: "notified" } });
    },
  });
}
