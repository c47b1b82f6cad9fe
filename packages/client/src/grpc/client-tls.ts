import type { SecureClientSessionOptions } from "node:http2";
import { isIP } from "node:net";
import { checkServerIdentity, createSecureContext, type SecureContext } from "node:tls";
import { type ChannelCredentials, type ChannelOptions, credentials } from "@grpc/grpc-js";
import { CodedError, messageOf } from "@stratalog/base";
import { warn } from "../core/options/mistakes.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";

/** The TLS settings of a client. Pass the contents of PEM files, not their paths. */
export interface ClientTls {
  /** The CA certificates to trust. Default: those that come with Node.js. */
  readonly ca?: string | Uint8Array;
  /** The client certificate, for brokers that use mutual TLS. Requires `key`. */
  readonly cert?: string | Uint8Array;
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array;
  /**
   * The host name to expect in the brokers' certificates. Default: the host in each broker's
   * address.
   */
  readonly serverName?: string;
}

/** `channelSecurity` checks the contents. */
const PEM = { kind: checkedLater("PEM, as a string or bytes"), isSecret: true };

/** The rules of the options inside `tls`. */
export const TLS_OPTIONS: OptionSetOf<ClientTls> = {
  owner: "tls",
  code: "INVALID_CONFIG",
  isOptional: true,
  rules: { ca: PEM, cert: PEM, key: PEM, serverName: { kind: checkedLater("a host name") } },
  mistakes: warn({
    rejectUnauthorized: 'certificates are always verified; trust the broker\'s with "ca"',
  }),
};

/** Options of a gRPC channel and of the connections for batches. */
export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly channelOptions: ChannelOptions;
  /** Security of a connection without the gRPC library. */
  readonly tls: SecureClientSessionOptions;
}

/** The security of a connection to an address, "host:port". */
export type SecurityOf = (address: string) => ChannelSecurity;

/**
 * Placeholder server name for a broker that is dialled by IP address. Without it the gRPC library
 * sends the address as the name, which TLS forbids and Node warns of (DEP0123).
 */
const NO_NAME = "brokers.invalid";

/**
 * TLS for every broker; brokers only accept TLS 1.3. `true` trusts Node's authorities. Throws
 * INVALID_CONFIG for text that is no PEM, or a key without its certificate.
 */
export function channelSecurity(tls: true | ClientTls): SecurityOf {
  const { ca, cert, key, serverName } = tls === true ? {} : tls;
  if ((cert === undefined) !== (key === undefined)) {
    throw new CodedError("INVALID_CONFIG", "tls.cert and tls.key must be set together");
  }
  // Node skips what is no certificate, and the client would then trust no broker.
  if (ca !== undefined && !Buffer.from(ca).includes("CERTIFICATE-----")) {
    throw new CodedError(
      "INVALID_CONFIG",
      "tls.ca has no certificate: pass the contents of a PEM file, not its path",
    );
  }
  let secureContext: SecureContext;
  try {
    secureContext = createSecureContext({
      ...(ca !== undefined && { ca: Buffer.from(ca) }),
      ...(cert !== undefined && { cert: Buffer.from(cert) }),
      ...(key !== undefined && { key: Buffer.from(key) }),
    });
  } catch (error) {
    const reason = messageOf(error);
    throw new CodedError("INVALID_CONFIG", `tls is not usable: ${reason}`, { cause: error });
  }
  // Made from a context, because the library otherwise reads authorities and ciphers from
  // environment variables.
  const byName = credentials.createFromSecureContext(secureContext);
  if (serverName !== undefined) {
    const channelOptions = { "grpc.ssl_target_name_override": serverName };
    const named = {
      credentials: byName,
      channelOptions,
      tls: { secureContext, servername: serverName },
    };
    return () => named;
  }
  return (address) => {
    const host = hostOf(address);
    if (isIP(host) === 0) {
      return { credentials: byName, channelOptions: {}, tls: { secureContext } };
    }
    // The certificate must match the IP address, not the placeholder.
    const byAddress = credentials.createFromSecureContext(secureContext, {
      checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
    });
    const channelOptions = { "grpc.ssl_target_name_override": NO_NAME };
    return { credentials: byAddress, channelOptions, tls: { secureContext } };
  };
}

/** The host of "host:port", without the brackets of an IPv6 address. */
export function hostOf(address: string): string {
  const host = address.slice(0, address.lastIndexOf(":"));
  return host.startsWith("[") ? host.slice(1, -1) : host;
}
