import { json } from "@stratalog/client";

/** The events of an order. They share one topic, and their key is the id of the order. */
export type OrderEvent =
  | { readonly type: "placed"; readonly item: string; readonly price: number }
  | { readonly type: "reserved" }
  | { readonly type: "paid"; readonly price: number }
  | { readonly type: "notified" }
  | { readonly type: "refunded" };

/** Name of the topic. */
export const ORDERS = "orders";

/** The serde of the events. To validate them too, write `json(schema, { roundTrip: true })`. */
export const orderEvent = json<OrderEvent>();

/** An order in the read model. */
export interface Order {
  readonly item: string;
  readonly price: number;
  readonly status: OrderEvent["type"];
}

/**
 * Returns the next state of an order. An event of an earlier step changes nothing, because events
 * can repeat: a redrive repeats "placed", and a job that runs twice repeats "notified".
 */
export function applyEvent(order: Order | undefined, event: OrderEvent): Order | undefined {
  if (event.type === "placed") return order ?? { ...event, status: "placed" };
  if (order === undefined || STEPS[event.type] <= STEPS[order.status]) return order;
  return { ...order, status: event.type };
}

const STEPS: Readonly<Record<OrderEvent["type"], number>> = {
  placed: 0,
  reserved: 1,
  paid: 2,
  notified: 3,
  refunded: 4,
};
