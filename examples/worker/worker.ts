// A Cloudflare Worker that takes orders, shows them live, and sends their mail.
import { CodedError } from "@stratalog/client/fetch";
import { jobReceiver } from "../job-receiver.ts";
import type { Env } from "./env.ts";
import { liveEvents } from "./live-events.ts";
import { type Order, placeOrder, sendMail } from "./orders.ts";
import { PAGE } from "./page.ts";

export default {
  async fetch(request: Request, env: Env): Promise<Response> {
    const route = `${request.method} ${new URL(request.url).pathname}`;
    if (route === "POST /orders") return await takeOrder(request, env);
    if (route === "POST /jobs/mail") {
      const receive = jobReceiver(env.JOB_SECRET, (order, id) => sendMail(order as Order, id, env));
      return await receive(request);
    }
    if (route !== "GET /" && route !== "GET /events") return reply(404, "not found");

    const customer = await customerOf(request, env);
    if (customer === null) return reply(401, "please log in");
    if (route === "GET /events") return await liveEvents(request, customer, env);
    return new Response(PAGE, { headers: { "content-type": "text/html; charset=utf-8" } });
  },
};

async function takeOrder(request: Request, env: Env): Promise<Response> {
  if (!(await isFromShop(request, env))) return reply(401, "wrong secret");
  const id = request.headers.get("idempotency-key");
  const order: unknown = await request.json().catch(() => undefined);
  if (!id || !isOrder(order)) return reply(400, "send an Idempotency-Key and an order");
  try {
    await placeOrder(order, id, env);
    return reply(200, "stored");
  } catch (error) {
    if (CodedError.is(error) && error.retriable) return reply(503, "try again with the same key");
    throw error;
  }
}

function isOrder(value: unknown): value is Order {
  const { number, customer, email } = (value ?? {}) as Partial<Order>;
  return [number, customer, email].every((field) => typeof field === "string" && field !== "");
}

/** It compares digests, so that the time of the comparison says nothing about the secret. */
async function isFromShop(request: Request, env: Env): Promise<boolean> {
  const digestOf = async (text: string) =>
    new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text))).join();
  const given = await digestOf(request.headers.get("authorization") ?? "");
  return Boolean(env.SHOP_SECRET) && given === (await digestOf(`Bearer ${env.SHOP_SECRET}`));
}

async function customerOf(request: Request, env: Env): Promise<string | null> {
  const session = /(?:^|; )session=([\w-]{1,100})/.exec(request.headers.get("cookie") ?? "")?.[1];
  return session === undefined ? null : await env.SESSIONS.get(session);
}

function reply(status: number, text: string): Response {
  return new Response(`${text}\n`, { status });
}
