import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { request as secureRequest } from "node:https";
import { connect, type Socket } from "node:net";
import { text as textOf } from "node:stream/consumers";

const LOOPBACK = "127.0.0.1";

/** A request with a body is a POST. */
export interface Call {
  readonly body?: string | Uint8Array;
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** An answer, with the fields of its body if that is JSON. */
export interface Answer {
  readonly [field: string]: unknown;
  readonly cursor?: string;
  readonly revision?: string;
  readonly job?: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** A server-sent event. A record has the name "message". */
export interface StreamEvent {
  readonly name: string;
  readonly id: string | undefined;
  readonly data: Record<string, unknown>;
}

/** Calls a port on loopback. Unlike `fetch`, it can set `Host`, and shares no connections. */
export class HttpCaller {
  port: number;
  /** The authority of the port's certificate, if it has TLS. */
  ca: string | undefined;

  constructor(port: number) {
    this.port = port;
  }

  async call(path: string, call: Call = {}): Promise<Answer> {
    const response = await this.#send(path, call);
    const { statusCode: status = 0, headers } = response;
    const text = await textOf(response);
    return {
      ...(headers["content-type"]?.endsWith("json") && JSON.parse(text)),
      status,
      headers,
      text,
    };
  }

  /** The events of a stream. A refusal is one event with the name "refused". */
  async *follow(path: string, call: Call = {}): AsyncGenerator<StreamEvent, void> {
    const headers = { accept: "text/event-stream", ...call.headers };
    const response = await this.#send(path, { ...call, headers });
    if (response.statusCode !== 200) {
      return yield { name: "refused", id: undefined, data: JSON.parse(await textOf(response)) };
    }
    let rest = "";
    for await (const chunk of response.setEncoding("utf8")) {
      const blocks = `${rest}${chunk}`.split("\n\n");
      rest = blocks.pop() ?? "";
      for (const block of blocks.filter((text) => text !== ":")) yield eventOf(block);
    }
  }

  /** A connection that has sent these bytes, and reads nothing until it is asked to. */
  sendRaw(bytes: string | Uint8Array): Socket {
    // Tests break such connections on purpose.
    const socket = connect({ host: LOOPBACK, port: this.port }).on("error", () => {});
    socket.write(bytes);
    return socket.pause();
  }

  #send(path: string, { body, token, headers }: Call): Promise<IncomingMessage> {
    const { port, ca } = this;
    const options = {
      host: LOOPBACK,
      port,
      path,
      agent: false,
      method: body === undefined ? "GET" : "POST",
      headers: { ...(token !== undefined && { authorization: `Bearer ${token}` }), ...headers },
    };
    return new Promise((resolve, reject) => {
      const sent = ca === undefined ? request(options) : secureRequest({ ...options, ca });
      sent.on("response", resolve).on("error", reject).end(body);
    });
  }
}

/** The head of a request, for `sendRaw`. */
export function requestHead(line: string, ...headers: readonly string[]): string {
  return [`${line} HTTP/1.1`, `host: ${LOOPBACK}`, ...headers, "", ""].join("\r\n");
}

/** Takes events up to and including the first with this name, or to the stream's end. */
export async function eventsUntil(
  events: AsyncGenerator<StreamEvent, void>,
  name?: string,
): Promise<StreamEvent[]> {
  const taken: StreamEvent[] = [];
  for (let next; !(next = await events.next()).done;) {
    taken.push(next.value);
    if (next.value.name === name) break;
  }
  return taken;
}

/** As in a browser, a carriage return ends a line too. */
function eventOf(block: string): StreamEvent {
  const lines = block.split(/[\r\n]/).map((line) => line.split(/: (.*)/s, 2));
  const { event = "message", id, data } = Object.fromEntries(lines);
  return { name: event, id, data: JSON.parse(data) };
}
