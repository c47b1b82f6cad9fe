import { ChannelCredentials } from "@grpc/grpc-js";
import { backgroundTimers } from "@stratalog/base";
import { type AskedSession, keepAlive } from "./keepalive.ts";

type ConnectorArguments = Parameters<ChannelCredentials["_createSecureConnector"]>;
type Connector = ReturnType<ChannelCredentials["_createSecureConnector"]>;
type Socket = Parameters<Connector["connect"]>[0];
type Session = AskedSession & {
  readonly state?: { readonly nextStreamID?: number | undefined };
  once(event: "goaway", listener: () => void): unknown;
};

/** Receives each connection that grpc-js opens. */
export interface DialListener {
  /** Called with the TCP socket, before any handshake. */
  readonly onSocket?: (socket: Socket) => void;
  readonly onSession?: (session: Session, socket: Socket) => void;
}

/**
 * Credentials that watch their connections. grpc-js closes a connection whose ping is not answered
 * in time, even while data arrives ahead of the answer. It is therefore configured to ping and
 * never to close, and this class closes a connection without any incoming byte. Credentials are the
 * only place where grpc-js exposes its sockets.
 */
export class WatchedCredentials extends ChannelCredentials {
  readonly #inner: ChannelCredentials;
  readonly #silentMs: number;
  readonly #listener: DialListener;

  /** `silentMs`: interval of the pings of grpc-js. */
  constructor(inner: ChannelCredentials, silentMs: number, listener: DialListener = {}) {
    super();
    this.#inner = inner;
    this.#silentMs = silentMs;
    this.#listener = listener;
  }

  /** False with a version of grpc-js whose credentials have other private methods than these. */
  static canWrap(inner: ChannelCredentials): boolean {
    const methodsOf = (prototype: unknown): string =>
      Object.getOwnPropertyNames(prototype)
        .filter((name) => name.startsWith("_"))
        .toSorted()
        .join();
    return methodsOf(Object.getPrototypeOf(inner)) === methodsOf(WatchedCredentials.prototype);
  }

  override _isSecure(): boolean {
    return this.#inner._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(...options: ConnectorArguments): Connector {
    const connector = this.#inner._createSecureConnector(...options);
    return {
      connect: async (socket) => {
        this.#watch(socket);
        this.#listener.onSocket?.(socket);
        const connected = await connector.connect(socket);
        // grpc-js creates the session as soon as it has this result.
        backgroundTimers.endOfTurn(() => this.#reportSession(connected.socket));
        return connected;
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    };
  }

  /**
   * grpc-js has no call that sends a ping, and hides its session. Node keeps the session in a
   * property of the socket, whose key depends on the version. Without one, nothing is reported, and
   * only the keepalive watches the connection.
   */
  #reportSession(socket: Socket): void {
    const session = Reflect.ownKeys(socket)
      .map((key) => Reflect.get(socket, key) as Session | undefined)
      .find((value) => typeof value?.ping === "function");
    if (session !== undefined && !socket.destroyed) this.#listener.onSession?.(session, socket);
  }

  #watch(socket: Socket): void {
    const session = {
      get destroyed() {
        return socket.destroyed;
      },
      // Nothing to send: grpc-js pings by itself every `silentMs`.
      ping: () => true,
      destroy: (error: Error) => void socket.destroy(error),
    };
    const stop = keepAlive(session, socket, { timers: backgroundTimers, silentMs: this.#silentMs });
    socket.once("close", stop);
  }
}
