// The process manager. It reserves an order's goods, and releases them unless it is paid in time.
import { type Stratalog, string } from "@stratalog/client";
import { orderEvent, type Orders } from "./orders.ts";
import type { Stock } from "./stock.ts";

/** `finished` resolves when the client closes. Every step is safe to repeat, however much later. */
export async function startCheckout(
  log: Stratalog,
  { orders, stock, payWithinMs }: { orders: Orders; stock: Stock; payWithinMs: number },
) {
  await log.admin().createQueue({ name: "deadlines", unique: "key", ifNotExists: true });
  const deadlines = log.queue({ name: "deadlines", key: string, value: string });
  const worker = await deadlines.work({
    handler: async ({ key }) => {
      if (key !== null) await orders.advance(key, "reserved", { type: "expired" });
    },
  });

  const consumer = log.consumer({
    group: "checkout",
    topics: ["orders"],
    key: string,
    value: orderEvent,
  });
  const running = consumer.run({
    orderBy: "key",
    concurrency: 16,
    handler: async ({ key, value: event, timestamp }) => {
      if (key === null || event === null) return;
      if (event.type === "placed") {
        const isReserved = await stock.reserve(key, event);
        await orders.advance(key, "placed", { type: isReserved ? "reserved" : "rejected" });
      } else if (event.type === "reserved") {
        await deadlines.add({ key, value: "payment", at: new Date(timestamp + payWithinMs) });
      } else if (event.type === "expired") {
        await stock.release(key);
      }
    },
  });
  return { finished: Promise.all([running, worker.finished]) };
}
