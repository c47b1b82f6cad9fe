import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type SecureClientSessionOptions,
} from "node:http2";
import { connect as connectTcp, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { Logger, Timers } from "@stratalog/base";
import {
  type Input,
  keepAlive,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
} from "@stratalog/protocol";
import type { OutgoingStream, StreamListener } from "../ports/transport.ts";
import { hostOf } from "./client-tls.ts";
import { ProduceCall } from "./produce-call.ts";

/** How a produce channel reaches its broker. */
export interface ProduceChannelOptions {
  /** "host:port". */
  readonly address: string;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Default: no encryption. */
  readonly tls?: SecureClientSessionOptions | undefined;
}

/** Time without received bytes before the client sends a keepalive ping. */
const KEEPALIVE_MS = 10_000;
/** Text of a GOAWAY frame for a client that sends too many pings, as gRPC servers send it. */
const TOO_MANY_PINGS = "too_many_pings";
/**
 * Time limit for a connection and its TLS handshake. The operating system retries ever more slowly
 * for minutes when a host drops packets; a new attempt finds a recovered host sooner.
 */
export const CONNECT_TIMEOUT_MS = 5_000;

const PATH = "/stratalog.v1.ProduceService/ProduceStream";

/** One HTTP/2 connection; closed after its last call. */
interface Dialled {
  readonly session: ClientHttp2Session;
  readonly calls: Set<ProduceCall>;
  /** Whether the connection was ever established; nothing can have been sent before. */
  wasConnected: boolean;
}

/**
 * Produce streams to one broker, in gRPC's wire format but without the gRPC library. The library
 * copies each batch twice into new memory, which would double the client's processor time. Here
 * batches go from their own memory to the socket. The streams of a channel share a connection.
 */
export class ProduceChannel {
  readonly #options: ProduceChannelOptions;
  #dialled: Dialled | undefined;
  #keepaliveMs = KEEPALIVE_MS;

  constructor(options: ProduceChannelOptions) {
    this.#options = options;
  }

  open(
    listener: StreamListener<ProduceStreamResponse>,
    token?: string,
  ): OutgoingStream<Input<ProduceStreamRequest>> {
    const { address } = this.#options;
    const dialled = this.#usable() ?? this.#dial();
    const stream: ClientHttp2Stream = dialled.session.request(
      {
        ":method": "POST",
        ":authority": address,
        ":path": PATH,
        "content-type": "application/grpc",
        te: "trailers",
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
      { endStream: false },
    );
    const call = new ProduceCall(stream, {
      address,
      listener,
      wasConnected: () => dialled.wasConnected,
      onClosed: () => {
        dialled.calls.delete(call);
        if (dialled.calls.size === 0) this.#close(dialled);
      },
    });
    dialled.calls.add(call);
    return call;
  }

  #usable(): Dialled | undefined {
    const session = this.#dialled?.session;
    // After a GOAWAY frame the connection accepts no new calls.
    const isOpen = session !== undefined && !session.closed && !session.destroyed;
    return isOpen ? this.#dialled : undefined;
  }

  #dial(): Dialled {
    const { address, timers, tls } = this.#options;
    const socket = dialSocket(address, tls);
    const session = connect(ANY_URL, {
      createConnection: () => socket,
      settings: { enablePush: false },
      // Node would count unsent bytes against this limit. Each call bounds those itself.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    });
    const dialled: Dialled = { session, calls: new Set(), wasConnected: false };
    this.#dialled = dialled;
    const timer = timers.after(CONNECT_TIMEOUT_MS, () => {
      session.destroy(new Error(`no connection within ${CONNECT_TIMEOUT_MS} ms`));
    });
    session.on("close", () => timer.cancel());
    session.on("connect", () => {
      timer.cancel();
      dialled.wasConnected = true;
      const stop = keepAlive(session, socket, { timers, silentMs: this.#keepaliveMs });
      session.on("close", stop);
    });
    session.on("goaway", (code, _lastStream, text) => {
      if (code === constants.NGHTTP2_ENHANCE_YOUR_CALM) this.#pingLessOften(text);
    });
    // The calls of the connection report the error.
    session.on("error", () => {});
    return dialled;
  }

  #close(dialled: Dialled): void {
    if (this.#dialled === dialled) this.#dialled = undefined;
    dialled.session.close();
  }

  /**
   * Doubles the ping interval of later connections, if a server or proxy closed this one for too
   * many pings (gRPC proposal A8).
   */
  #pingLessOften(text: Uint8Array | undefined): void {
    if (text === undefined || Buffer.from(text).toString() !== TOO_MANY_PINGS) return;
    this.#keepaliveMs *= 2;
    const { address, logger } = this.#options;
    const keepaliveMs = this.#keepaliveMs;
    logger.warn(
      { address, keepaliveMs },
      "the connection was cut for too many pings; it now sends fewer",
    );
  }

  /** Ends all calls at once. */
  close(): void {
    for (const call of this.#dialled?.calls ?? []) call.cancel();
    this.#dialled?.session.destroy();
  }
}

/** A placeholder, because `connect` demands a URL. `dialSocket` decides the real address. */
const ANY_URL = "http://broker";

/**
 * Dials host and port directly, because URLs refuse some host names and convert others to numbers.
 */
function dialSocket(address: string, tls: SecureClientSessionOptions | undefined): Socket {
  const host = hostOf(address);
  const port = Number(address.slice(address.lastIndexOf(":") + 1));
  if (tls === undefined) return connectTcp({ host, port });
  const name = isIP(host) === 0 ? { servername: host } : {};
  return connectTls({ host, port, ALPNProtocols: ["h2"], ...name, ...tls });
}
