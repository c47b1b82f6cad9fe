import { constants, X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { type DetailedPeerCertificate, rootCertificates, TLSSocket } from "node:tls";
import { shape, type Shaped } from "@stratalog/base";
import { commonNames } from "../../sockets/certificate-principal.ts";
import { clientAddress } from "../../sockets/client-address.ts";
import type { ListenerTls } from "../../sockets/listener-tls.ts";
import { pemCertificates } from "../../sockets/pem-certificates.ts";

/** What the entry knows about a client's connection. None of it comes from the client's calls. */
export const relayedClientShape = shape.object({
  listener: shape.text,
  address: shape.text,
  isEncrypted: shape.flag,
  /** The certificate that the entry has verified, with the SHA-256 fingerprint of its root CA. */
  certificate: shape.optional(shape.object({ names: shape.list(shape.text), root: shape.text })),
});
export type RelayedClient = Shaped<typeof relayedClientShape>;

const CHAIN_LENGTH_MAX = 16;
/** A property instead of a `WeakMap`, because an HTTP/2 session shows only a proxy of its socket. */
const RELAYED = Symbol("the names in the certificate of a relayed client");

interface TunnelSocket extends Socket {
  readonly [RELAYED]?: { readonly names: readonly string[] | undefined };
}

/** Describes the client of a socket that a listener has accepted, and so has verified. */
export function describeClient(socket: Socket, listener: string): RelayedClient {
  const client = { listener, address: clientAddress(socket), isEncrypted: false };
  if (!(socket instanceof TLSSocket)) return client;
  const shown = socket.getPeerCertificate(true);
  const names = commonNames(shown);
  const certified = names && { certificate: { names, root: rootOf(shown) } };
  return { ...client, isEncrypted: true, ...certified };
}

/**
 * Turns the resumption of TLS sessions off where clients show certificates. A resumed session has
 * no intermediate certificates, so `describeClient` could not find the root CA.
 */
export function withWholeChains(tls: ListenerTls | undefined): ListenerTls | undefined {
  if (tls === undefined || tls.clientAuth === "none") return tls;
  return {
    get current() {
      const { secureOptions = 0 } = tls.current;
      return { ...tls.current, secureOptions: secureOptions | constants.SSL_OP_NO_TICKET };
    },
    clientAuth: tls.clientAuth,
    get trustsPublicAuthorities() {
      return tls.trustsPublicAuthorities;
    },
    onChange: (callback) => tls.onChange(callback),
  };
}

/** Why a listener would have refused the client's own connection; undefined if it would not. */
export function clientRefusal(
  { isEncrypted, certificate }: RelayedClient,
  tls: ListenerTls | undefined,
): string | undefined {
  if (tls === undefined) return undefined;
  if (!isEncrypted) return "needs TLS";
  if (tls.clientAuth === "none") return undefined;
  if (certificate === undefined) {
    return tls.clientAuth === "required" ? "needs a client certificate" : undefined;
  }
  const isTrusted = rootsOf(tls).has(certificate.root);
  return isTrusted ? undefined : "does not trust the CA of the client's certificate";
}

/** Makes a tunnel's socket look like the client's own connection to a listener. */
export function markRelayed(
  tunnel: Socket,
  { address, certificate }: RelayedClient,
  tls: ListenerTls | undefined,
): void {
  const takesNames = tls !== undefined && tls.clientAuth !== "none" && !tls.trustsPublicAuthorities;
  Object.defineProperties(tunnel, {
    [RELAYED]: { value: { names: takesNames ? certificate?.names : undefined } },
    remoteAddress: { value: address },
    // Node's HTTP/2 server drops an encrypted socket that has not negotiated this.
    alpnProtocol: { value: "h2", writable: true },
  });
}

export function isRelayed(socket: TunnelSocket): boolean {
  return socket[RELAYED] !== undefined;
}

/** The names in the certificate of a socket's client. A tunnel's own certificate is the entry's. */
export function clientNames(socket: TunnelSocket): readonly string[] | undefined {
  const relayed = socket[RELAYED];
  if (relayed !== undefined) return relayed.names;
  const isVerified = socket instanceof TLSSocket && socket.authorized;
  return isVerified ? commonNames(socket.getPeerCertificate()) : undefined;
}

/** Node links the certificates that a client sends by their names, so each link is verified here. */
function rootOf(leaf: DetailedPeerCertificate): string {
  let certificate = leaf;
  for (let length = 0; length < CHAIN_LENGTH_MAX; length++) {
    // The type omits that a chain may end early.
    const issuer = certificate.issuerCertificate as DetailedPeerCertificate | undefined;
    if (issuer === certificate) return certificate.fingerprint256;
    const key = issuer && new X509Certificate(issuer.raw).publicKey;
    if (!issuer || !key || !new X509Certificate(certificate.raw).verify(key)) break;
    certificate = issuer;
  }
  return "";
}

const rootsByOptions = new WeakMap<object, ReadonlySet<string>>();

function rootsOf({ current }: ListenerTls): ReadonlySet<string> {
  return rootsByOptions.getOrInsertComputed(current, () => {
    // Node takes an empty text to mean its own list.
    const pem = String(current.ca ?? "") || rootCertificates.join("\n");
    return new Set(pemCertificates(pem).map(({ fingerprint256 }) => fingerprint256));
  });
}
