import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { CodedError, type Stratalog } from "@stratalog/client";

/** Sends the new records of a topic to one browser, until it disconnects. */
export async function sendEvents(
  log: Stratalog,
  topic: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (response.destroyed) return;
  const visit = new AbortController();
  const { signal } = visit;
  response.on("close", () => visit.abort());
  response.setHeader("Content-Type", "text/event-stream");
  response.setHeader("Cache-Control", "no-cache, no-transform");
  // Without this header, nginx holds the events back until its buffer is full.
  response.setHeader("X-Accel-Buffering", "no");

  const send = async (event: string, id: string | undefined, data: unknown): Promise<void> => {
    // JSON has no raw line breaks, so a user's text cannot end the event or forge another one.
    const text = `event: ${event}\nid: ${id}\ndata: ${JSON.stringify(data)}\nretry: 1000\n\n`;
    if (!response.write(text)) await once(response, "drain", { signal });
  };
  const follow = async (first: string, from: "latest" | { cursor: string }): Promise<void> => {
    const records = log.replay({ topic, from, follow: true, signal, bufferBytes: 65_536 });
    // This gives a cursor even to a browser that disconnects before the first record.
    await send(first, await records.start(), null);
    for await (const record of records) await send("message", records.cursor, record.text());
  };
  // A comment now and then keeps proxies from closing a quiet connection.
  const heartbeat = setInterval(() => response.writableNeedDrain || response.write(":\n"), 15_000);

  try {
    // The header wins, because a browser that reconnects by itself repeats its old URL.
    const query = new URLSearchParams(/\?.*/.exec(request.url ?? "")?.[0]);
    const cursor = String(request.headers["last-event-id"] ?? "") || (query.get("cursor") ?? "");
    await follow("start", cursor === "" ? "latest" : { cursor }).catch((error: unknown) => {
      if (CodedError.from(error).code !== "OFFSET_OUT_OF_RANGE") throw error;
      return follow("reset", "latest");
    });
  } catch (thrown) {
    const error = CodedError.from(thrown);
    if (error.details["subcode"] === "cursor-malformed") {
      response.writeHead(400, { "Content-Type": "text/plain" }).write(error.message);
    } else if (!signal.aborted) {
      // The status stays 200, because a browser never reconnects after any other.
      console.error(error);
    }
  } finally {
    clearInterval(heartbeat);
    response.end();
  }
}
