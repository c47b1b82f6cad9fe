import { connect } from "@stratalog/client/fetch";
import type { Env } from "./env.ts";

export interface Order {
  readonly number: string;
  readonly customer: string;
  readonly email: string;
}

interface OrderEvent {
  readonly type: "placed" | "mailed";
  readonly order: string;
}

function open(env: Env) {
  const log = connect({ url: env.STRATALOG_URL, token: env.STRATALOG_TOKEN, timeoutMs: 10_000 });
  return {
    orders: log.stream<OrderEvent>({ topic: "orders" }),
    mail: log.queue<Order>({ name: "mail" }),
  };
}

export async function placeOrder(order: Order, id: string, env: Env): Promise<void> {
  const { orders, mail } = open(env);
  await orders.append(order.customer, [{ type: "placed", order: order.number }], { id });
  await mail.add({ value: order, id });
}

export async function sendMail(order: Order, id: string, env: Env): Promise<void> {
  const response = await fetch(env.MAIL_URL, {
    method: "POST",
    headers: { "content-type": "application/json", "idempotency-key": id },
    body: JSON.stringify({ to: order.email, subject: `Thank you for order ${order.number}` }),
  });
  if (!response.ok) throw new Error(`the mail provider answered ${response.status}`);
  await open(env).orders.append(order.customer, [{ type: "mailed", order: order.number }], { id });
}
