import type { TLSSocket } from "node:tls";

/** Either the root CA is not trusted, or the certificate's file lacks an intermediate CA. */
const UNKNOWN_AUTHORITY =
  "its authority is not in the tls.ca.file of the broker that checks it, or its own file lacks an " +
  "authority between the two";

/** Advice for the certificate codes of Node. Codes that are not listed explain themselves. */
const ADVICE: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: "brokers dial each other: it needs the purposes serverAuth and clientAuth",
  CERT_HAS_EXPIRED: "it has expired, or a clock is wrong",
  CERT_NOT_YET_VALID: "it is not valid yet, or a clock is wrong",
  INVALID_CA: "what signed it is no authority by its basicConstraints",
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
};

/** Why the certificate of a dialling peer is refused, in words for both sides. */
export function certificateRefusal(socket: TLSSocket): string | undefined {
  // Checked first: a resumed session without a certificate counts as authorized.
  if (socket.getPeerX509Certificate() === undefined) return "certificate refused: none was shown";
  if (socket.authorized) return undefined;
  return `certificate refused: ${explainCertificateError(String(socket.authorizationError))}`;
}

/** The code and its advice. */
export function explainCertificateError(code: string): string {
  const advice = ADVICE[code];
  return advice === undefined ? code : `${code}, ${advice}`;
}
