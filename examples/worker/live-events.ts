import type { Env } from "./env.ts";

/** Passes a customer's events on to the browser. */
export async function liveEvents(request: Request, customer: string, env: Env): Promise<Response> {
  const cursor = new URL(request.url).searchParams.get("cursor") ?? "";
  const query = new URLSearchParams({ key: customer, cursor });
  const answer = await fetch(`${env.STRATALOG_URL}/v1/topics/orders/events?${query.toString()}`, {
    headers: {
      ...(env.STRATALOG_TOKEN && { authorization: `Bearer ${env.STRATALOG_TOKEN}` }),
      accept: "text/event-stream",
      "last-event-id": request.headers.get("last-event-id") ?? "",
    },
    redirect: "manual",
  }).catch(() => undefined);

  const headers = {
    "content-type": "text/event-stream",
    "cache-control": "no-store, no-transform",
    "x-accel-buffering": "no",
  };
  if (answer?.ok) return new Response(answer.body, { headers });
  // After an empty stream the browser reconnects by itself. After any other status it gives up.
  if (!answer || answer.status === 429 || answer.status >= 500)
    return new Response("", { headers });
  if (answer.status === 410) {
    return new Response('event: problem\ndata: {"status":410}\n\n', { headers });
  }
  throw new Error(`the gateway refused the stream: ${await answer.text()}`);
}
