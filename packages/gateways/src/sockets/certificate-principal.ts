import type { PeerCertificate } from "node:tls";
import { anonymousAt, type ClientOrigin, type Principal, type Services } from "@stratalog/services";

/**
 * The principal of a connection before any log-in: the common name of its certificate, or
 * anonymous. The caller passes only the certificate of a socket that is `authorized`.
 */
export function certificatePrincipal(
  { logIns }: Services,
  certificate: PeerCertificate | undefined,
  origin: ClientOrigin,
): Principal {
  // Node gives an empty object for a client without a certificate.
  if (certificate?.raw === undefined) return anonymousAt(origin);
  // A subject may have no common name or several, which the type omits.
  const names = (certificate.subject?.CN ?? []) as string | readonly string[];
  return logIns.byCertificate([names].flat(), origin);
}
