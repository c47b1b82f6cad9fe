import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";

/** Object identifier of the purpose serverAuth (RFC 5280, 4.2.1.12). */
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

/** Either the root CA is not trusted, or the certificate's file lacks an intermediate CA. */
const UNKNOWN_AUTHORITY =
  "its CA is not in the tls.ca.file of the broker that checks it, or its own file lacks an " +
  "intermediate CA certificate";

/** Advice for the certificate codes of Node. Codes that are not listed explain themselves. */
const ADVICE: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: "brokers connect to each other: it needs the purposes serverAuth and clientAuth",
  CERT_HAS_EXPIRED: "it has expired, or a clock is wrong",
  CERT_NOT_YET_VALID: "it is not valid yet, or a clock is wrong",
  INVALID_CA: "its issuer is not a CA according to its basicConstraints",
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
};

/** Why the certificate of a dialling peer is refused, in words for both sides. */
export function certificateRefusal(
  socket: TLSSocket,
  brokerNames: readonly string[] | undefined,
): string | undefined {
  const certificate = socket.getPeerX509Certificate();
  // Checked first: a resumed session without a certificate counts as authorized.
  if (certificate === undefined) return refused("no certificate was presented");
  if (!socket.authorized)
    return refused(explainCertificateError(String(socket.authorizationError)));
  // TLS has checked only the purpose clientAuth, which the certificates of clients have too. A
  // certificate that lists no purposes is valid for all.
  if (certificate.keyUsage?.includes(SERVER_AUTH) === false) {
    return refused(explainCertificateError("INVALID_PURPOSE"));
  }
  if (brokerNames === undefined || hasBrokerName(certificate, brokerNames)) return undefined;
  return refused("its name is not in the tls.broker.names of the broker that checks it");
}

function refused(why: string): string {
  return `certificate refused: ${why}`;
}

/** Whether the common name or a DNS name of a certificate is one of `names`. */
export function hasBrokerName(certificate: X509Certificate, names: readonly string[]): boolean {
  const commonName = certificate.toLegacyObject().subject?.CN;
  const asDnsName = { subject: "never", wildcards: false } as const;
  return names.some(
    (name) => name === commonName || certificate.checkHost(name, asDnsName) === name,
  );
}

/** The code and its advice. */
export function explainCertificateError(code: string): string {
  const advice = ADVICE[code];
  return advice === undefined ? code : `${code}, ${advice}`;
}
