import type { SecureContextOptions, Server, TlsOptions, TLSSocket } from "node:tls";
import type { Logger } from "@stratalog/base";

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
 * Closes connections whose client shows an invalid certificate, and updates the server's
 * certificates when their files change. Returns a function that stops the updates.
 */
export function followCertificates(server: Server, tls: ListenerTls, logger: Logger): () => void {
  server.on("tlsClientError", (error, socket) => {
    logger.debug({ reason: error.message }, "a client failed its TLS handshake");
    socket.destroy();
  });
  server.prependListener("secureConnection", (socket: TLSSocket) => {
    // With `optional`, TLS itself accepts any certificate.
    if (!socket.authorized && socket.getPeerX509Certificate() !== undefined) {
      logger.debug(
        { reason: String(socket.authorizationError) },
        "a client's certificate is refused",
      );
      socket.destroy();
    }
    // Gateways take a user's name only from the certificate of an authorized socket.
    if (tls.trustsPublicAuthorities) socket.authorized = false;
  });
  return tls.onChange(() => server.setSecureContext(tls.current));
}
