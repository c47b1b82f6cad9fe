import { CallCredentials, ChannelCredentials } from "@grpc/grpc-js";
import type { RenewedTls } from "./renewed-tls.ts";
import type { TlsContext } from "./tls-context.ts";

type ConnectorArguments = Parameters<ChannelCredentials["_createSecureConnector"]>;
type Connector = ReturnType<ChannelCredentials["_createSecureConnector"]>;

/**
 * Credentials that give each connection the latest certificates. A channel of grpc-js reconnects by
 * itself, and would do so with the ones that it was created with.
 */
export class RenewedCredentials extends ChannelCredentials {
  readonly #tls: RenewedTls;
  readonly #credentialsOf: (context: TlsContext) => ChannelCredentials;

  constructor(tls: RenewedTls, credentialsOf: (context: TlsContext) => ChannelCredentials) {
    super();
    this.#tls = tls;
    this.#credentialsOf = credentialsOf;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(...options: ConnectorArguments): Connector {
    return {
      waitForReady: async () => {
        await this.#tls.awaited();
      },
      connect: (socket) =>
        this.#credentialsOf(this.#tls.renewed())
          ._createSecureConnector(...options)
          .connect(socket),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => {},
    };
  }
}
