import { X509Certificate } from "node:crypto";
import { checkServerIdentity } from "node:tls";
import { messageOf } from "@stratalog/base";

/** Object identifiers of the purposes of a certificate (RFC 5280, 4.2.1.12). */
const PURPOSES = {
  serverAuth: "1.3.6.1.5.5.7.3.1",
  clientAuth: "1.3.6.1.5.5.7.3.2",
} as const;

/** serverAuth: shown to connecting clients. clientAuth: shown when connecting. */
export type CertificatePurpose = keyof typeof PURPOSES;

/** Intended use of a certificate. */
export interface CertificateUse {
  readonly purposes: readonly CertificatePurpose[];
  /** The name or address that others connect to; undefined when none is advertised. */
  readonly host: string | undefined;
  readonly wallMs: number;
}

/**
 * Reasons why others will refuse a certificate, as far as this broker can check them. Otherwise
 * only the other side would see the error.
 */
export function certificateProblems(pem: string, use: CertificateUse): readonly string[] {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch (error) {
    return [`it cannot be read: ${messageOf(error)}`];
  }
  const problems: string[] = [];
  const { keyUsage, validFrom, validTo } = certificate;
  // A certificate without the extension is valid for all purposes.
  const lacking = use.purposes.filter((name) => keyUsage?.includes(PURPOSES[name]) === false);
  if (lacking.length > 0) {
    problems.push(`it lacks the purpose ${lacking.join(" and ")} (extendedKeyUsage)`);
  }
  if (Date.parse(validTo) <= use.wallMs) problems.push(`it has expired: ${validTo}`);
  if (Date.parse(validFrom) > use.wallMs) problems.push(`it is not valid before ${validFrom}`);
  const mismatch =
    use.host === undefined
      ? undefined
      : checkServerIdentity(use.host, certificate.toLegacyObject());
  if (mismatch !== undefined) problems.push(mismatch.message);
  return problems;
}
