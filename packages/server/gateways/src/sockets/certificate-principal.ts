import type { PeerCertificate } from "node:tls";
import { anonymousAt, type ClientOrigin, type Principal, type Services } from "@stratalog/services";

/**
 * The principal of a connection before any login: the common name of its certificate, or
 * anonymous. The caller passes only the certificate of a socket that is `authorized`.
 */
export function certificatePrincipal(
  { logIns }: Services,
  certificate: PeerCertificate | undefined,
  origin: ClientOrigin,
): Principal {
  const names = commonNames(certificate);
  return names === undefined ? anonymousAt(origin) : logIns.byCertificate(names, origin);
}

/** The common names of a client's certificate; undefined when it has shown none. */
export function commonNames(certificate: PeerCertificate | undefined): string[] | undefined {
  // Node gives an empty object for a client without a certificate.
  if (certificate?.raw === undefined) return undefined;
  // A subject may have no common name or several, which the type omits.
  return [(certificate.subject?.CN ?? []) as string | readonly string[]].flat();
}
