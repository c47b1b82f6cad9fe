import { once } from "node:events";
import {
  connect,
  constants,
  createServer,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";

/**
 * An HTTP/2 proxy for one broker, with the habits of Traefik: it answers pings itself, and reports
 * a stream that the broker has ended only when the client next writes to it.
 */
export class FaultyProxy {
  /** The broker's port. */
  target = 0;
  /** While this is set, the proxy answers every request with this HTTP status. */
  status: number | undefined;
  /** The requests that got `status`. */
  refusedCount = 0;
  readonly #sessions = new Set<Http2Session>();
  readonly #server = createServer()
    .on("session", (session) => this.#keep(session))
    .on("stream", (stream: ServerHttp2Stream, headers) => this.#serve(stream, headers));

  static async start(): Promise<FaultyProxy> {
    const proxy = new FaultyProxy();
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Breaks all connections, as a restart does. */
  hangUp(): void {
    for (const session of this.#sessions) session.destroy();
  }

  close(): void {
    this.#server.close();
    this.hangUp();
  }

  #keep<Session extends Http2Session>(session: Session): Session {
    this.#sessions.add(session);
    return session.on("error", () => {}).on("close", () => this.#sessions.delete(session));
  }

  #serve(client: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    client.on("error", () => {});
    if (this.status !== undefined) {
      this.refusedCount++;
      client.respond({ ":status": this.status });
      return void client.end("no route");
    }
    const session = this.#keep(connect(`http://127.0.0.1:${this.target}`));
    const broker = session.request(headers, { endStream: false }).on("error", () => {});
    let trailers: IncomingHttpHeaders | undefined;
    let isOver = false;
    const passEnd = (): void => {
      if (trailers === undefined) client.close(constants.NGHTTP2_INTERNAL_ERROR);
      else client.end();
    };
    const noteEnd = (): void => {
      if (!isOver && (client.readableEnded || !client.headersSent)) passEnd();
      isOver = true;
    };
    client.on("data", (chunk) => (isOver ? passEnd() : broker.write(chunk)));
    client.on("end", () => (isOver ? passEnd() : broker.end()));
    client.on("wantTrailers", () => client.closed || client.sendTrailers(trailers ?? {}));
    client.on("close", () => session.destroy());
    broker.on("response", (response) => {
      const endStream = "grpc-status" in response;
      if (endStream) trailers = {};
      if (!client.closed) client.respond(response, { endStream, waitForTrailers: !endStream });
    });
    broker.on("data", (chunk) => client.write(chunk));
    broker.on("trailers", (found) => (trailers = found));
    broker.on("end", noteEnd).on("close", noteEnd);
  }
}
