import type { Stratalog } from "@stratalog/client";

const CITIES = ["Lisbon", "Oslo", "Kyoto", "Quito", "Tunis"];
const ORDER_COUNT = 600;
const STEP_COUNT = 4;
/** The order whose payment the group `billing` gives up on. */
export const DECLINED_ORDER = "o-1042";

/** The record with this number in an endless series of orders, each in four steps. */
export function orderRecord(number: number) {
  const step = number % STEP_COUNT;
  const order = 1_000 + Math.floor(number / STEP_COUNT) - 3 * step;
  const total = ((order * 7_919) % 24_000) / 100;
  const customer = { id: order % 97, city: CITIES[order % CITIES.length] };
  const value = [
    {
      status: "placed",
      customer,
      items: [{ sku: `A${order % 40}`, count: 2 }],
      total,
      gift: false,
    },
    { status: "paid", payment: { method: "card", amount: total } },
    { status: "shipped", parcel: `P${order * 31}`, weightGrams: 200 + (order % 900) },
    { status: "delivered", signed: true },
  ][step];
  return {
    topic: "orders",
    key: `o-${order}`,
    value,
    headers: { source: order % 3 ? "web" : "app" },
  };
}

/**
 * Fills a cluster with a small shop: keyed orders, the group `shipping` that is behind, and the
 * group `billing` with one dead letter. Resolves with the number of order records.
 */
export async function seedShop(log: Stratalog): Promise<number> {
  const admin = log.admin();
  const count = ORDER_COUNT * STEP_COUNT;
  await admin.createTopic({ name: "orders", partitions: 12 });
  await admin.createTopic({ name: "payments", partitions: 6 });
  await admin.createTopic({ name: "orders.dlq", partitions: 1 });
  await using producer = log.producer();
  const startMs = Date.now() - count * 1_237;
  await Promise.all(
    Array.from({ length: count }, (_, number) =>
      producer.send({ ...orderRecord(number), timestamp: startMs + number * 1_237 }),
    ),
  );
  await admin.resetOffsets("shipping", { topics: ["orders"], to: { offset: 120 } });
  const billing = log.consumer({ group: "billing", topics: ["orders"], fromBeginning: true });
  const running = billing.run({
    concurrency: 16,
    retry: { attempts: 2 },
    deadLetter: true,
    handler: async (record) => {
      const { payment } = record.json<{ payment?: object }>();
      if (payment === undefined) return;
      if (record.keyText() === DECLINED_ORDER) throw new Error("the card has expired");
      await producer.send({ topic: "payments", key: record.key, value: payment });
    },
  });
  for (let isDone = false; !isDone;) {
    await new Promise((resolve) => setTimeout(resolve, 100));
    // The group does not exist before its member has joined.
    const lags = await admin.groupLag("billing").catch(() => []);
    isDone = lags.length > 0 && lags.every(({ lag }) => lag === 0n);
  }
  await billing.close();
  await running;
  return count;
}
