import type { Timer } from "@stratalog/base";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { prefersStream } from "../core/prefers-stream.ts";
import { badRequest } from "../core/problem.ts";
import { type RecordToWrite, serverEvent } from "../core/record-json.ts";
import { ANSWER_HEADERS, type Exchange } from "./exchange.ts";
import { type ReadSubject, CursorReader, type RecordTaker } from "./cursor-reader.ts";
import type { RouteCall } from "./route-call.ts";

/** Proxies close a connection that is silent for a minute, and some after 30 s. */
const HEARTBEAT_MS = 15_000;
/** How long a reader keeps its buffers for a caller that takes nothing: if it is behind, and if not. */
const PATIENCE_MS = { behind: 1_000, caughtUp: 50 };

/** Whether a request asks for server-sent events. Throws if it also has a parameter of pages. */
export function wantsStream({ request }: Exchange, ofPages: Record<string, unknown>): boolean {
  if (!prefersStream(request.headers.accept)) return false;
  const name = Object.keys(ofPages).find((each) => ofPages[each] !== undefined);
  if (name === undefined) return true;
  throw badRequest(`the parameter ${name} is for pages, and this request asks for a stream`);
}

/** The cursor of a request. A browser that reconnects sends the same URL with a newer header. */
export function cursorOf({ request }: Exchange, parameter: string | undefined): string | undefined {
  return String(request.headers["last-event-id"] ?? "") || parameter || undefined;
}

/** Answers with the stored records and then with new ones, until the exchange is interrupted. */
export async function streamRecords(
  call: RouteCall,
  subject: ReadSubject,
  jsonOf: (record: RecordToWrite) => string,
): Promise<undefined> {
  const { exchange, lease } = call;
  const { response, signal } = exchange;
  const reader = new CursorReader(call, subject);
  const events = new EventWriter(exchange, reader);
  const takeWithin =
    (patienceMs: number): RecordTaker =>
    (record) =>
      events.write({ json: jsonOf(record) }) || exchange.drained(patienceMs);
  try {
    while (!signal.aborted) {
      if (await reader.readStored(takeWithin(PATIENCE_MS.behind), (it) => events.start(it))) {
        events.noteCaughtUp();
        await reader.readNew(takeWithin(PATIENCE_MS.caughtUp));
      }
      lease.resize(2 * response.writableLength);
      if (!(await exchange.drained(GATEWAY_LIMITS.stalledMs))) break;
    }
  } finally {
    events.stop();
  }
  if (!response.headersSent) throw exchange.interruption;
  if (response.writableNeedDrain) response.destroy();
  else exchange.end("");
  return undefined;
}

/** Writes events whose id is the reader's cursor, so that a caller can resume after any of them. */
class EventWriter {
  readonly #exchange: Exchange;
  readonly #reader: CursorReader;
  #sentCursor: string | undefined;
  #wasCaughtUp = false;
  #heartbeat: Timer | undefined;

  constructor(exchange: Exchange, reader: CursorReader) {
    this.#exchange = exchange;
    this.#reader = reader;
  }

  /** The first id comes before any record, because "latest" would mean a later place next time. */
  start(partitionCount: number): void {
    const { response } = this.#exchange;
    if (response.headersSent) return;
    if (partitionCount > GATEWAY_LIMITS.streamPartitionCount) {
      const limit = `a stream can have ${GATEWAY_LIMITS.streamPartitionCount}`;
      throw badRequest(`the topic has too many partitions, as ${limit} at most: read pages`);
    }
    this.#exchange.liftTimeLimit();
    response.writeHead(200, {
      "content-type": "text/event-stream; charset=utf-8",
      "x-accel-buffering": "no",
      ...ANSWER_HEADERS,
    });
    response.write("retry: 1000\n");
    this.#beat();
  }

  /** Returns whether there is room for more. */
  write(event: { readonly name?: "cursor" | "caughtUp"; readonly json: string }): boolean {
    this.#sentCursor = this.#reader.cursor;
    return this.#exchange.response.write(serverEvent({ ...event, id: this.#sentCursor }));
  }

  noteCaughtUp(): void {
    if (!this.#wasCaughtUp) this.write({ name: "caughtUp", json: "{}" });
    this.#wasCaughtUp = true;
  }

  stop(): void {
    this.#heartbeat?.cancel();
  }

  /** The cursor also passes other keys' records. An old one would expire with the retention. */
  #beat(): void {
    if (this.#sentCursor === this.#reader.cursor) this.#exchange.response.write(":\n\n");
    else this.write({ name: "cursor", json: "{}" });
    this.#heartbeat = this.#exchange.timers.after(HEARTBEAT_MS, () => this.#beat());
  }
}
