import type { Socket } from "node:net";
import type { SecureContextOptions, Server, TlsOptions, TLSSocket } from "node:tls";
import { clientAddress } from "./client-address.ts";

/** Certificate of a listener, and the authorities that it accepts for clients. */
export interface ListenerTls {
  /** Current certificate, key and authorities, used for each new connection. */
  readonly current: SecureContextOptions;
  /** Whether clients may, or must, show a certificate signed by these authorities. */
  readonly clientAuth: "none" | "optional" | "required";
  /** Whether those include public authorities, which sign for anyone. */
  readonly trustsPublicAuthorities: boolean;
  /** Calls back when `current` has changed. Returns a function that removes the callback. */
  onChange(callback: () => void): () => void;
}

/** Options for a TLS server. */
export function tlsServerOptions(tls: ListenerTls, handshakeTimeoutMs: number): TlsOptions {
  return {
    ...tls.current,
    requestCert: tls.clientAuth !== "none",
    rejectUnauthorized: tls.clientAuth === "required",
    handshakeTimeout: handshakeTimeoutMs,
  };
}

/**
 * Closes and reports connections that fail their handshake or show an invalid certificate, and
 * updates the server's certificates when their files change. Returns a function that stops the
 * updates.
 */
export function followCertificates(
  server: Server,
  tls: ListenerTls,
  onRefused: (address: string, reason: string) => void,
): () => void {
  // A socket that has closed no longer knows its address.
  const addresses = new WeakMap<Socket, string>();
  server.prependListener("connection", (socket: Socket) => {
    addresses.set(socket, clientAddress(socket));
  });
  server.on("tlsClientError", (error, socket) => {
    // Only a private field leads from an encrypted socket to its plain one.
    const plain = (socket as { readonly _parent?: Socket })._parent ?? socket;
    // Health checks of load balancers connect and leave without a byte.
    if (plain.bytesRead > 0 || (error as NodeJS.ErrnoException).code !== "ECONNRESET") {
      onRefused(
        addresses.get(plain) ?? clientAddress(socket),
        handshakeFailure(error, socket, tls),
      );
    }
    socket.destroy();
  });
  server.prependListener("secureConnection", (socket: TLSSocket) => {
    // With `optional`, TLS itself accepts any certificate.
    if (!socket.authorized && socket.getPeerX509Certificate() !== undefined) {
      onRefused(clientAddress(socket), certificateFailure(socket));
      socket.destroy();
    }
    // Gateways take a user's name only from the certificate of an authorized socket.
    if (tls.trustsPublicAuthorities) socket.authorized = false;
  });
  return tls.onChange(() => server.setSecureContext(tls.current));
}

function certificateFailure({ authorizationError }: TLSSocket): string {
  return `the client's TLS certificate is not accepted: ${String(authorizationError)}`;
}

function handshakeFailure(
  error: NodeJS.ErrnoException & { readonly reason?: string },
  socket: TLSSocket,
  tls: ListenerTls,
): string {
  // Node closes the socket for an invalid certificate, and then reports only that it has closed.
  if (socket.authorizationError) return certificateFailure(socket);
  const causes: Readonly<Record<string, string>> = {
    ERR_SSL_UNSUPPORTED_PROTOCOL: `the port needs ${tls.current.minVersion}, and the client offers less`,
    ERR_SSL_WRONG_VERSION_NUMBER: "the client does not use TLS",
    ERR_SSL_HTTP_REQUEST: "the client uses http in place of https",
    ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "the port needs a client certificate",
    ECONNRESET: "the client disconnected; it may not trust the broker's certificate",
  };
  // The message of an error of OpenSSL begins with a number that differs from thread to thread.
  return `the TLS handshake failed: ${causes[error.code ?? ""] ?? error.reason ?? error.message}`;
}
