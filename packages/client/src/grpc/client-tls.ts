import type { SecureClientSessionOptions } from "node:http2";
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { type ChannelCredentials, type ChannelOptions, credentials } from "@grpc/grpc-js";
import { type Clock, CodedError, type Logger } from "@stratalog/base";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { refusedCertificate } from "./refused-certificate.ts";
import { RenewedCredentials } from "./renewed-credentials.ts";
import { type PemSource, RenewedTls } from "./renewed-tls.ts";
import { type TlsContext, tlsContext } from "./tls-context.ts";

/**
 * The TLS settings of a client. Pass the contents of PEM files, not their paths. To renew them
 * without a restart, pass functions, which the client calls again when it opens a connection. `Pem`
 * is a string or bytes by default, and `ClientTls<PemSource>` also allows functions.
 */
export interface ClientTls<Pem extends PemSource = string | Uint8Array> {
  /** The CA certificates to trust. Default: those that come with Node.js. */
  readonly ca?: Pem;
  /** The client certificate, for brokers that use mutual TLS. Requires `key`. */
  readonly cert?: Pem;
  /** The private key of `cert`. */
  readonly key?: Pem;
  /**
   * The host name to expect in the brokers' certificates. Default: the host in each broker's
   * address.
   */
  readonly serverName?: string;
}

/** `channelSecurity` checks the contents. */
const PEM = {
  kind: checkedLater("PEM, as a string or bytes, or a function that returns it"),
  isSecret: true,
};

/** The rules of the options inside `tls`. */
export const TLS_OPTIONS: OptionSetOf<ClientTls> = {
  owner: "tls",
  code: "INVALID_CONFIG",
  rules: { ca: PEM, cert: PEM, key: PEM, serverName: { kind: checkedLater("a host name") } },
  mistakes: {
    rejectUnauthorized: 'certificates are always verified; trust the broker\'s with "ca"',
  },
};

/** Options of a gRPC channel and of the connections for batches. */
export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly channelOptions: ChannelOptions;
  /** Security of a connection without the gRPC library. Its context may change between dials. */
  readonly tls: SecureClientSessionOptions;
  /** Explains the error of a connection that ended right after its TLS handshake. */
  readonly explainHangUp: (error: CodedError) => CodedError;
  /** Calls the functions among the options, unless they have given a usable result before. */
  readonly firstLoad: () => Promise<unknown> | undefined;
}

/** The security of a connection to an address, "host:port". */
export type SecurityOf = (address: string) => ChannelSecurity;

/**
 * Placeholder server name for a broker that is dialled by IP address. Without it the gRPC library
 * sends the address as the name, which TLS forbids and Node warns of (DEP0123).
 */
const NO_NAME = "brokers.invalid";

/**
 * TLS for every broker. `true` trusts Node's authorities. Throws
 * INVALID_CONFIG for text that is no PEM, or a key without its certificate.
 */
export function channelSecurity(
  tls: true | ClientTls<PemSource>,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): SecurityOf {
  const { ca, cert, key, serverName } = tls === true ? {} : tls;
  if ((cert === undefined) !== (key === undefined)) {
    throw new CodedError("INVALID_CONFIG", "tls.cert and tls.key must be set together");
  }
  const source =
    typeof ca === "function" || typeof cert === "function" || typeof key === "function"
      ? new RenewedTls({ ca, cert, key }, clock, logger)
      : tlsContext({ ca, cert, key });
  const isRenewed = source instanceof RenewedTls;
  const shared = {
    tls: {
      get secureContext() {
        return (isRenewed ? source.renewed() : source).secureContext;
      },
      ...(serverName !== undefined && { servername: serverName }),
    },
    explainHangUp: (error: CodedError) =>
      refusedCertificate(error, isRenewed ? source.latest : source, clock.wallMs()),
    firstLoad: () => (isRenewed && source.latest === undefined ? source.awaited() : undefined),
  };
  return (address) => {
    const host = hostOf(address);
    const isByAddress = serverName === undefined && isIP(host) !== 0;
    // Made from a context, because the library otherwise reads authorities and ciphers from
    // environment variables.
    const credentialsOf = ({ secureContext }: TlsContext): ChannelCredentials =>
      credentials.createFromSecureContext(
        secureContext,
        // The certificate must match the IP address, not the placeholder.
        isByAddress
          ? { checkServerIdentity: (_name, shown) => checkServerIdentity(host, shown) }
          : {},
      );
    const name = isByAddress ? NO_NAME : serverName;
    return {
      ...shared,
      credentials: isRenewed
        ? new RenewedCredentials(source, credentialsOf)
        : credentialsOf(source),
      channelOptions: name === undefined ? {} : { "grpc.ssl_target_name_override": name },
    };
  };
}

/** The host of "host:port", without the brackets of an IPv6 address. */
export function hostOf(address: string): string {
  const host = address.slice(0, address.lastIndexOf(":"));
  return host.startsWith("[") ? host.slice(1, -1) : host;
}
