// The order workflow: order placed -> stock -> payment -> notification. Start reading at `runShop`.
import { setTimeout } from "node:timers/promises";
import {
  type MaterializedView,
  originalHeaders,
  readDeadLetter,
  type SnapshotStore,
  string,
  type Stratalog,
} from "@stratalog/client";
import { applyEvent, type Order, type OrderEvent, orderEvent, ORDERS } from "./events.ts";
import { NOTIFICATIONS, startMailer, startNotification } from "./notifications.ts";
import { startPayment, startStock } from "./services.ts";

/** The current state of every order, computed from the events. */
export type OrderView = MaterializedView<Order, Uint8Array, OrderEvent>;

/** Builds the read model from the store's snapshot, or from the first event without one. */
export function readOrders(log: Stratalog, store?: SnapshotStore): Promise<OrderView> {
  return log.materialize<Order, Uint8Array, OrderEvent>({
    topic: ORDERS,
    value: orderEvent,
    fold: (order, { value }) => (value === null ? order : applyEvent(order, value)),
    ...(store === undefined ? {} : { store }),
  });
}

/**
 * Sends dead letters back to their original partitions, as `strata dlq redrive orders.dlq` does.
 */
export async function redrive(log: Stratalog): Promise<number> {
  await using producer = log.producer();
  let count = 0;
  for await (const record of log.replay({ topic: `${ORDERS}.dlq` })) {
    const origin = readDeadLetter(record.headers);
    if (origin === undefined) continue;
    await producer.send({
      topic: origin.topic,
      partition: origin.partition,
      key: record.key,
      value: record.value,
      headers: originalHeaders(record.headers),
    });
    count++;
  }
  return count;
}

/** The result of a run. */
export interface ShopReport {
  readonly deadLetterReason: string;
  readonly redriven: number;
  readonly bankCalls: number;
  /** In the order in which they were sent. */
  readonly mails: readonly string[];
}

/** Places orders, one of them for an item that is not in stock, and waits until all are done. */
export async function runShop(log: Stratalog, orderCount: number): Promise<ShopReport> {
  await log.admin().createTopic({ name: ORDERS, partitions: 3 });
  const shelf = new Map([["book", orderCount]]);
  const bank = new UnreliableBank();
  const sentMails = new Set<string>();
  const services = [startStock(log, shelf), startPayment(log, bank), await startNotification(log)];

  // The third order is for a unicorn. Its handler fails three times without blocking the others.
  const producer = log.producer({ key: string, value: orderEvent });
  for (let number = 1; number <= orderCount; number++) {
    const item = number === 3 ? "unicorn" : "book";
    const placed: OrderEvent = { type: "placed", item, price: number };
    await producer.send({ topic: ORDERS, key: `order-${number}`, value: placed });
  }

  // No mailer runs yet, so the receipts pile up. Then the first order is refunded. Its mail joins
  // the queue last, but its priority makes it the first to be sent.
  const mails = log.queue({ name: NOTIFICATIONS });
  while ((await mails.counts()).waiting < orderCount - 1) await setTimeout(10);
  await producer.send({ topic: ORDERS, key: "order-1", value: { type: "refunded" } });
  while ((await mails.counts()).waiting < orderCount) await setTimeout(10);
  const mailer = await startMailer(log, sentMails);

  // Wait until the unicorn order is in the dead-letter topic. Then fix the cause by stocking a
  // unicorn, and send the order back.
  let deadLetterReason = "";
  while (deadLetterReason === "") {
    for await (const { headers } of log.replay({ topic: `${ORDERS}.dlq` })) {
      deadLetterReason = readDeadLetter(headers)?.error ?? "";
    }
  }
  shelf.set("unicorn", 1);
  const redriven = await redrive(log);
  const view = await readOrders(log);
  const isOver = ({ status }: Order): boolean => status === "notified" || status === "refunded";
  while ([...view].filter(([, order]) => isOver(order)).length < orderCount) await view.refresh();

  await mailer.close();
  await Promise.all(services.map(({ consumer }) => consumer.close()));
  await Promise.all(services.map(({ running }) => running));
  return { deadLetterReason, redriven, bankCalls: bank.calls, mails: [...sentMails] };
}

/**
 * A bank whose every third call fails. It fails at most once for each order, because three failures
 * would make the order a dead letter. Charging an order twice has no further effect.
 */
class UnreliableBank {
  readonly #charged = new Map<string, number>();
  readonly #broken = new Set<string>();
  calls = 0;

  charge(order: string): number {
    if (++this.calls % 3 === 0 && !this.#broken.has(order)) {
      this.#broken.add(order);
      throw new Error("the connection to the bank was lost");
    }
    const price = this.#charged.get(order) ?? 10;
    this.#charged.set(order, price);
    return price;
  }
}
