import { type Consumer, type ProducerRecord, string, type Stratalog } from "@stratalog/client";
import { ORDERS, type OrderEvent, orderEvent } from "./events.ts";

type Answer = ProducerRecord | undefined;

/** A consumer group that responds to an event with a new record. */
export interface Service {
  readonly consumer: Consumer<string, OrderEvent>;
  /** Resolves when the consumer closes. Rejects after an error that it cannot recover from. */
  readonly running: Promise<void>;
}

/**
 * Starts a service that handles different orders concurrently, and the events of one order in
 * sequence. After three failed attempts, an event goes to the dead-letter topic "orders.dlq". The
 * response is committed together with the offset of its event, so it is stored exactly once.
 */
export function startService(
  log: Stratalog,
  group: string,
  answer: (order: string, event: OrderEvent) => Answer,
): Service {
  const consumer = log.consumer({
    group,
    topics: [ORDERS],
    from: "earliest",
    key: string,
    value: orderEvent,
  });
  const running = consumer.transform({
    concurrency: 16,
    orderBy: "key",
    retry: { attempts: 3, backoffMs: 20 },
    deadLetter: true,
    handler: ({ key, value }) => (key === null || value === null ? undefined : answer(key, value)),
  });
  return { consumer, running };
}

/** Reserves the goods of placed orders; throws when an item is not in stock. */
export function startStock(log: Stratalog, shelf: Map<string, number>): Service {
  const reserved = new Set<string>();
  return startService(log, "stock", (order, event) => {
    if (event.type !== "placed") return undefined;
    const left = shelf.get(event.item) ?? 0;
    // The shelf is outside the transaction, so this must be safe to run twice for one order.
    if (!reserved.has(order) && left === 0) throw new Error(`there is no ${event.item}`);
    if (!reserved.has(order)) shelf.set(event.item, left - 1);
    reserved.add(order);
    return eventOf(order, { type: "reserved" });
  });
}

/** Charges for reserved orders. A call to the bank may fail, and is then retried. */
export function startPayment(log: Stratalog, bank: { charge(order: string): number }): Service {
  return startService(log, "payment", (order, event) => {
    if (event.type !== "reserved") return undefined;
    return eventOf(order, { type: "paid", price: bank.charge(order) });
  });
}

function eventOf(order: string, event: OrderEvent): ProducerRecord {
  return { topic: ORDERS, key: order, value: event };
}
