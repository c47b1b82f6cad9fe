import type { X509Certificate } from "node:crypto";
import { checkServerIdentity } from "node:tls";
import { pemCertificates } from "@stratalog/gateways";
import { hasBrokerName } from "@stratalog/raft-host";
import { hasBrokenCertificate, isSameSubject, issuersOf, subjectLine } from "./pem-certificates.ts";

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
  /** The CAs that the other side trusts, as PEM; undefined when this broker cannot know them. */
  readonly trusted: string | undefined;
  /** The names of which other brokers demand one; undefined when they accept any. */
  readonly brokerNames?: readonly string[] | undefined;
  readonly wallMs: number;
}

/** A reason why a certificate or a CA file will not work. */
export interface CertificateProblem {
  readonly kind: "format" | "purpose" | "dates" | "chain" | "name" | "brokerName" | "authority";
  readonly text: string;
}

const NO_CERTIFICATE = { kind: "format", text: "it has no certificate in PEM" } as const;

/**
 * Reasons why others will refuse a certificate, as far as this broker can check them. Otherwise
 * only the other side would see the error.
 */
export function certificateProblems(
  pem: string,
  use: CertificateUse,
): readonly CertificateProblem[] {
  const [leaf, ...chain] = pemCertificates(pem);
  if (leaf === undefined) return [NO_CERTIFICATE];
  const trusted = pemCertificates(use.trusted ?? "");
  // A certificate without the extension is valid for all purposes.
  const lacking = use.purposes.filter((name) => leaf.keyUsage?.includes(PURPOSES[name]) === false);
  const issuers = issuersOf(leaf, [...chain, ...trusted]);
  const isTrusted = trusted.some(
    (each) => isRoot(each) && (issuers.includes(each) || each.raw.equals(leaf.raw)),
  );
  // The other side has its own copy of a root, which may be newer than the one in the chain.
  const checked = issuers.filter((each) => !isRoot(each) || trusted.includes(each));
  return problemsOf({
    purpose:
      lacking.length > 0 && `it lacks the purpose ${lacking.join(" and ")} (extendedKeyUsage)`,
    dates: dateProblem(leaf, "it", use.wallMs),
    chain: issuerProblem(checked, use.wallMs),
    name: use.host !== undefined && checkServerIdentity(use.host, leaf.toLegacyObject())?.message,
    brokerName:
      use.brokerNames !== undefined &&
      !hasBrokerName(leaf, use.brokerNames) &&
      "neither its common name nor a DNS name is in listeners.peer.tls.broker.names",
    authority:
      trusted.length > 0 &&
      !isTrusted &&
      "its CA is not in listeners.peer.tls.ca.file, or its file lacks an intermediate CA",
  });
}

/** Reasons why a CA file verifies nothing, or less than it was meant to. */
export function authorityProblems(pem: string, wallMs: number): readonly CertificateProblem[] {
  const certificates = pemCertificates(pem);
  if (certificates.length === 0) return [NO_CERTIFICATE];
  return problemsOf({
    format: hasBrokenCertificate(pem) && "one of its certificates is cut off or malformed",
    dates:
      !certificates.some((each) => isValidAt(each, wallMs)) &&
      "all of its certificates have expired or are not valid yet",
  });
}

function problemsOf(
  texts: Partial<Record<CertificateProblem["kind"], string | false | undefined>>,
): readonly CertificateProblem[] {
  return Object.entries(texts).flatMap(([kind, text]) =>
    text ? [{ kind: kind as CertificateProblem["kind"], text }] : [],
  );
}

function issuerProblem(issuers: readonly X509Certificate[], wallMs: number): string | undefined {
  const valid = issuers.filter((each) => isValidAt(each, wallMs));
  const invalid = issuers.find((each) => !valid.some((other) => isSameSubject(each, other)));
  return invalid && dateProblem(invalid, `its CA "${subjectLine(invalid)}"`, wallMs);
}

function dateProblem(
  certificate: X509Certificate,
  name: string,
  wallMs: number,
): string | undefined {
  const { validFrom, validTo } = certificate;
  if (Date.parse(validTo) <= wallMs) return `${name} has expired: ${validTo}`;
  return Date.parse(validFrom) > wallMs ? `${name} is not valid before ${validFrom}` : undefined;
}

function isValidAt(certificate: X509Certificate, wallMs: number): boolean {
  return dateProblem(certificate, "", wallMs) === undefined;
}

function isRoot({ subject, issuer }: X509Certificate): boolean {
  return subject === issuer;
}
