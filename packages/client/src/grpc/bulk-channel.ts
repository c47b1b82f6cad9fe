import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type SecureClientSessionOptions,
} from "node:http2";
import { connect as connectTcp, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import {
  backgroundTimers,
  CodedError,
  type Logger,
  SUBCODE,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { BROKER_HEADER, CLUSTER_HEADER, keepAlive } from "@stratalog/protocol";
import type { ConnectionGuard } from "../ports/checkable-connection.ts";
import type { StreamListener } from "../ports/transport.ts";
import { BulkCall } from "./bulk-call.ts";
import type { BulkMethod } from "./bulk-methods.ts";
import { hostOf } from "./client-tls.ts";
import type { DropWatch } from "./drop-watch.ts";
import { reportSocket } from "./report-socket.ts";
import { isOutOfStreamIds } from "./stream-ids.ts";

/** How a channel reaches its broker. */
export interface BulkChannelOptions {
  /** "host:port". */
  readonly address: string;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Default: no encryption. */
  readonly tls?: SecureClientSessionOptions | undefined;
  /** Explains the error of a connection that ended right after its TLS handshake. */
  readonly explainHangUp?: ((error: CodedError) => CodedError) | undefined;
  readonly guard?: Partial<ConnectionGuard>;
  /** Watches each new connection. Default: only the keepalive does. */
  readonly probe?: {
    awaitGreeting(socket: Socket): void;
    watch(session: ClientHttp2Session, socket: Socket): DropWatch;
  };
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

/** HTTP/2's default of 64 KiB per round trip would limit a consumer. */
const WINDOW_BYTES = 8 * 1024 * 1024;

/** The streams that a connection is assumed to allow until the broker has sent its settings. */
const ASSUMED_STREAMS = 100;
/** Connections of one channel; all channels together stay below `max.connections.per.ip`. */
const CONNECTIONS_MAX = 32;

/** One HTTP/2 connection; closed `idleMs` after its last call. */
interface Dialled {
  readonly session: ClientHttp2Session;
  readonly socket: Socket;
  readonly calls: Set<{ cancel(): void; refuse(): void }>;
  /** Whether the connection was ever established; nothing can have been sent before. */
  wasConnected: boolean;
  idleTimer?: Timer;
  dropWatch?: DropWatch | undefined;
}

/**
 * The streams of one method to one broker, in gRPC's wire format but without the gRPC library. The
 * library copies each batch that it sends twice into new memory, which would double a producer's
 * processor time, and keeps the pieces of a received one until it is whole. Here batches go from
 * their own memory to the socket, and each piece to its place.
 *
 * HTTP/2 lets a stream beyond the broker's `connection.max.streams` wait until another ends, which
 * for these long-lived streams may be never. So the channel opens a further connection when the
 * others are full. The library does not reveal that limit.
 */
export class BulkChannel<Request, Response> {
  readonly #method: BulkMethod<Request, Response>;
  readonly #options: BulkChannelOptions;
  /** Also the connections that take no new calls. */
  readonly #open = new Set<Dialled>();
  #streamsPerConnection = ASSUMED_STREAMS;
  #keepaliveMs = KEEPALIVE_MS;

  constructor(method: BulkMethod<Request, Response>, options: BulkChannelOptions) {
    this.#method = method;
    this.#options = options;
  }

  /** Throws INVALID_REQUEST when the channel has as many streams as it may open. */
  open(listener: StreamListener<Response>, token?: string): BulkCall<Request, Response> {
    const { address, guard } = this.#options;
    const dialled = this.#withRoom();
    dialled.idleTimer?.cancel();
    if (this.#method.isBackground === true) dialled.session.unref();
    else dialled.session.ref();
    const stream: ClientHttp2Stream = dialled.session.request(
      {
        ":method": "POST",
        ":scheme": this.#options.tls === undefined ? "http" : "https",
        ":authority": address,
        ":path": this.#method.path,
        "content-type": "application/grpc",
        te: "trailers",
        ...(guard?.clusterId !== undefined && { [CLUSTER_HEADER]: guard.clusterId }),
        ...(guard?.brokerId !== undefined && { [BROKER_HEADER]: String(guard.brokerId) }),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
      { endStream: false },
    );
    const call: BulkCall<Request, Response> = new BulkCall(stream, {
      method: this.#method,
      address,
      listener,
      wasConnected: () => dialled.wasConnected,
      explain: (error) => {
        const isUnanswered = dialled.wasConnected && dialled.socket.bytesRead === 0;
        return (isUnanswered ? this.#options.explainHangUp?.(error) : undefined) ?? error;
      },
      onSend: (sizeBytes) => void dialled.dropWatch?.noteSend(sizeBytes),
      ping: () => dialled.dropWatch?.check(),
      onClosed: () => {
        dialled.calls.delete(call);
        if (dialled.calls.size === 0) this.#rest(dialled);
      },
    });
    dialled.calls.add(call);
    return call;
  }

  /** The oldest connection with room, so that the newer ones become idle and close. */
  #withRoom(): Dialled {
    const usable = [...this.#open].filter(takesCalls);
    const found = usable.find(({ calls }) => calls.size < this.#streamsPerConnection);
    if (found !== undefined) return found;
    const { openedBy } = this.#method;
    if (openedBy === undefined || usable.length < CONNECTIONS_MAX) return this.#dial();
    const limit = CONNECTIONS_MAX * this.#streamsPerConnection;
    throw new CodedError(
      "INVALID_REQUEST",
      `too many ${openedBy}: one client can have at most ${limit} of their streams to the broker ` +
        `at ${this.#options.address} (${CONNECTIONS_MAX} connections times the broker's ` +
        "connection.max.streams). Close those that are no longer needed, or raise that setting",
      { details: { subcode: SUBCODE.tooManyStreams, limit } },
    );
  }

  #dial(): Dialled {
    const { address, timers, tls, guard = {} } = this.#options;
    const socket = dialSocket(address, tls);
    socket.once("connect", () => this.#options.probe?.awaitGreeting(socket));
    const session = connect(ANY_URL, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
      // Node would count unsent bytes against this limit. Each call bounds those itself.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    });
    const dialled: Dialled = { session, socket, calls: new Set(), wasConnected: false };
    this.#open.add(dialled);
    const timer = timers.after(CONNECT_TIMEOUT_MS, () => {
      destroy(dialled, new Error(`no connection within ${CONNECT_TIMEOUT_MS} ms`));
    });
    session.on("close", () => {
      timer.cancel();
      dialled.idleTimer?.cancel();
      this.#open.delete(dialled);
    });
    session.on("connect", () => {
      timer.cancel();
      // Node emits this a tick late, also when the channel was closed meanwhile.
      if (session.destroyed) return;
      dialled.wasConnected = true;
      reportSocket(guard, session, socket);
      session.setLocalWindowSize(WINDOW_BYTES);
      const watch = { timers: backgroundTimers, silentMs: this.#keepaliveMs };
      const stop = keepAlive(session, socket, watch);
      session.on("close", stop);
      // A proxy that has complained of too many pings gets only those of the keepalive.
      if (this.#keepaliveMs > KEEPALIVE_MS) return;
      dialled.dropWatch = this.#options.probe?.watch(session, socket);
      dialled.dropWatch?.noteSend();
    });
    session.on("remoteSettings", ({ maxConcurrentStreams = ASSUMED_STREAMS }) => {
      this.#streamsPerConnection = Math.max(1, maxConcurrentStreams);
      // Their owners open these streams again, and they then go to a connection with room.
      for (const call of [...dialled.calls].slice(this.#streamsPerConnection)) call.refuse();
    });
    session.on("goaway", (code, _lastStream, text) => {
      if (code === constants.NGHTTP2_ENHANCE_YOUR_CALM) this.#pingLessOften(text);
    });
    // The calls of the connection report the error.
    session.on("error", () => {});
    return dialled;
  }

  /** A connection without calls keeps no process running. */
  #rest(dialled: Dialled): void {
    const { session, wasConnected } = dialled;
    const { idleMs } = this.#method;
    if (idleMs === 0 || !wasConnected || !takesCalls(dialled)) return session.close();
    session.unref();
    dialled.idleTimer = backgroundTimers.after(idleMs, () => session.close());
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
      "the connection was closed because of too many pings; the client now sends fewer",
    );
  }

  /** Ends all calls at once. */
  close(): void {
    for (const dialled of this.#open) {
      for (const call of dialled.calls) call.cancel();
      destroy(dialled);
    }
  }
}

/** A session only ends its socket, which lets a dial go on and keep the process running. */
function destroy({ session, socket, wasConnected }: Dialled, error?: Error): void {
  session.destroy(error);
  if (!wasConnected) socket.destroy();
}

/** After a GOAWAY frame or its last stream id, a connection accepts no new calls. */
function takesCalls({ session }: Dialled): boolean {
  return !session.closed && !session.destroyed && !isOutOfStreamIds(session);
}

/** A placeholder, because `connect` demands a URL. `dialSocket` decides the real address. */
export const ANY_URL = "http://broker";

/**
 * Dials host and port directly, because URLs refuse some host names and convert others to numbers.
 */
export function dialSocket(address: string, tls: SecureClientSessionOptions | undefined): Socket {
  const host = hostOf(address);
  const port = Number(address.slice(address.lastIndexOf(":") + 1));
  if (tls === undefined) return connectTcp({ host, port });
  const name = isIP(host) === 0 ? { servername: host } : {};
  return connectTls({ host, port, ALPNProtocols: ["h2"], ...name, ...tls });
}
