import { ChannelCredentials } from "@grpc/grpc-js";
import { backgroundTimers } from "@stratalog/base";
import { keepAlive } from "./keepalive.ts";

type ConnectorArguments = Parameters<ChannelCredentials["_createSecureConnector"]>;
type Connector = ReturnType<ChannelCredentials["_createSecureConnector"]>;
type Socket = Parameters<Connector["connect"]>[0];

/**
 * Credentials that watch their connections. grpc-js closes a connection whose ping is not answered
 * in time, even while data arrives ahead of the answer. It is therefore configured to ping and
 * never to close, and this class closes a connection without any incoming byte. Credentials are the
 * only place where grpc-js exposes its sockets.
 */
export class WatchedCredentials extends ChannelCredentials {
  readonly #inner: ChannelCredentials;
  readonly #silentMs: number;

  /** `silentMs`: interval of the pings of grpc-js. */
  constructor(inner: ChannelCredentials, silentMs: number) {
    super();
    this.#inner = inner;
    this.#silentMs = silentMs;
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
      connect: (socket) => {
        this.#watch(socket);
        return connector.connect(socket);
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    };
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
