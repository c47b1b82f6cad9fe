import { jobHeaders, string, type Stratalog, type Worker } from "@stratalog/client";
import { ORDERS, orderEvent } from "./events.ts";
import { type Service, startService } from "./services.ts";

/** Name of the queue, and of its topic. Jobs are keyed by order. */
export const NOTIFICATIONS = "notifications";

/** Turns payments and refunds into mail jobs. Refunds get a higher priority than receipts. */
export async function startNotification(log: Stratalog): Promise<Service> {
  // Priorities apply within a partition, and one partition can feed any number of workers.
  await log.admin().createQueue({ name: NOTIFICATIONS, partitions: 1, ifNotExists: true });
  return startService(log, "notification", (order, { type }) => {
    const job = { topic: NOTIFICATIONS, key: order };
    if (type === "paid") return { ...job, value: "receipt" };
    if (type !== "refunded") return undefined;
    return { ...job, value: "refund", headers: jobHeaders({ priority: 9 }) };
  });
}

/**
 * Sends up to eight mails at a time, so a slow or failing mail does not block the others. A job may
 * run twice, which is harmless here because `sentMails` is a set.
 */
export function startMailer(log: Stratalog, sentMails: Set<string>): Promise<Worker> {
  const producer = log.producer({ key: string, value: orderEvent });
  return log.queue({ name: NOTIFICATIONS, key: string, value: string }).work({
    concurrency: 8,
    handler: async ({ key, value }) => {
      sentMails.add(`${value} for ${key}`);
      if (value !== "receipt") return;
      await producer.send({ topic: ORDERS, key, value: { type: "notified" } });
    },
  });
}
