import { X509Certificate } from "node:crypto";

const BLOCK = /-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]+-----END [A-Z0-9 ]+-----/g;

/** The certificates of a PEM file, in their order. Like TLS, it skips those that are malformed. */
export function pemCertificates(pem: string): readonly X509Certificate[] {
  return (pem.match(BLOCK) ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}
