// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 needs this polyfill first.
import "reflect-metadata";
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";
import { CodedError, messageOf } from "@stratalog/base";
import { BROKER_NAME, FILES, GATEWAY_NAME } from "./deployment.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 86_400_000;
const CA_LIFETIME_MS = 3_650 * DAY_MS;
const LIFETIME_MS = 365 * DAY_MS;
/** A machine whose clock is a little behind must accept a new certificate too. */
const BACKDATE_MS = 3_600_000;

/** A certificate and its private key, in PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** Creates a CA that is valid for ten years. */
export async function createCa(name: string, nowMs: number): Promise<KeyPair> {
  const keys = await newKeys();
  const { keyCertSign, cRLSign } = x509.KeyUsageFlags;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ O: [name] }, { CN: ["Stratalog CA"] }],
    notBefore: new Date(nowMs - BACKDATE_MS),
    notAfter: new Date(nowMs + CA_LIFETIME_MS),
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return pemOf(certificate, keys);
}

/**
 * Issues a certificate with a new key. It is valid for a year, or until the CA expires.
 * Errors: INVALID_CONFIG when the CA is unusable.
 */
export async function issueCertificate(
  ca: KeyPair,
  holder: "broker" | "gateway",
  names: readonly string[],
  nowMs: number,
): Promise<KeyPair & { readonly expires: Date; readonly endsWithCa: boolean }> {
  const { issuer, signingKey } = await openCa(ca, nowMs);
  const keys = await newKeys();
  const endsWithCa = issuer.notAfter.getTime() < nowMs + LIFETIME_MS;
  const expires = endsWithCa ? issuer.notAfter : new Date(nowMs + LIFETIME_MS);
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [holder === "broker" ? BROKER_NAME : GATEWAY_NAME] }],
    issuer: issuer.subjectName,
    notBefore: new Date(nowMs - BACKDATE_MS),
    notAfter: expires,
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      // Brokers connect to each other, so each is also a client.
      new x509.ExtendedKeyUsageExtension([
        serverAuth,
        ...(holder === "broker" ? [clientAuth] : []),
      ]),
      new x509.SubjectAlternativeNameExtension(
        names.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value })),
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
  return { ...pemOf(certificate, keys), expires, endsWithCa };
}

/** The host names and addresses of a certificate. Errors: INVALID_CONFIG. */
export function namesOf(certificate: string): readonly string[] {
  try {
    const parsed = new x509.X509Certificate(new X509Certificate(certificate).raw);
    const names = parsed.getExtension(x509.SubjectAlternativeNameExtension)?.names.items ?? [];
    return names.filter(({ type }) => type === "dns" || type === "ip").map(({ value }) => value);
  } catch (error) {
    const message = `${FILES.certificate} is not a certificate: restore it from a copy`;
    throw new CodedError("INVALID_CONFIG", message, { cause: error });
  }
}

/** Whether one of the CA certificates in a PEM file has signed the certificate. */
export function isSignedBy(certificate: string, caBundle: string): boolean {
  const signed = new X509Certificate(certificate);
  return certificatesOf(caBundle).some(({ publicKey }) => signed.verify(publicKey));
}

function certificatesOf(pem: string): readonly X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

async function openCa(
  ca: KeyPair,
  nowMs: number,
): Promise<{ readonly issuer: x509.X509Certificate; readonly signingKey: webcrypto.CryptoKey }> {
  try {
    const key = createPrivateKey(ca.key);
    // During a change of CA, the file has the old and the new certificate.
    const own = certificatesOf(ca.certificate).find((each) => each.checkPrivateKey(key));
    if (own === undefined) throw new Error("they do not belong together");
    if (key.asymmetricKeyDetails?.namedCurve !== "prime256v1") {
      throw new Error("the key is not an ECDSA P-256 key");
    }
    const issuer = new x509.X509Certificate(own.raw);
    if (issuer.notAfter.getTime() <= nowMs) throw new Error("the CA has expired");
    const der = key.export({ type: "pkcs8", format: "der" });
    const signingKey = await webcrypto.subtle.importKey("pkcs8", der, ALGORITHM, false, ["sign"]);
    return { issuer, signingKey };
  } catch (error) {
    const message = `cannot sign with ${FILES.caKey} and ${FILES.caCertificate}: ${messageOf(error)}`;
    throw new CodedError("INVALID_CONFIG", message, { cause: error });
  }
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

function pemOf(certificate: x509.X509Certificate, keys: webcrypto.CryptoKeyPair): KeyPair {
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { certificate: `${certificate.toString("pem")}\n`, key: key.toString() };
}
