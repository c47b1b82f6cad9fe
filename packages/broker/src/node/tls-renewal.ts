import { createPrivateKey } from "node:crypto";
import { createSecureContext } from "node:tls";
import { messageOf } from "@stratalog/base";
import { pemCertificates } from "@stratalog/gateways";
import type { TlsConfig } from "../config/broker-config.ts";
import {
  authorityProblems,
  type CertificateProblem,
  certificateProblems,
} from "./certificate-problems.ts";
import { readTextFile } from "./text-file.ts";

/** The contents of a listener's files. */
export interface TlsTexts {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
}

/** A listener, and the contents that it uses. */
export interface TlsInUse {
  readonly config: TlsConfig;
  /** Whether the other side is a broker, which trusts the same CAs as this one. */
  readonly isPeer: boolean;
  readonly texts: TlsTexts;
}

/** What listeners use after a check of their files. */
export interface Renewal {
  /** In the order of the listeners. */
  readonly texts: readonly TlsTexts[];
  /** Why the present contents of a file are not used, by its path. */
  readonly refusals: ReadonlyMap<string, string>;
}

/** Reasons why the other side of a listener would refuse these contents. */
export function listenerProblems(
  { config, isPeer, texts }: TlsInUse,
  wallMs: number,
): readonly CertificateProblem[] {
  // Brokers connect to each other in both directions, so one certificate serves both roles.
  const isClientToo = isPeer && config.clientAuth !== "none";
  return certificateProblems(texts.cert, {
    purposes: isClientToo ? ["serverAuth", "clientAuth"] : ["serverAuth"],
    host: config.advertisedHost,
    trusted: isPeer ? texts.ca : undefined,
    brokerNames: config.brokerNames,
    wallMs,
  });
}

export function readTlsFile(path: string): string {
  return readTextFile(path, "a TLS file");
}

/**
 * Reads the files of listeners that share a certificate, and takes what is no worse than the
 * contents in use. All of them take the certificate or none does, because only some can see a wrong
 * name or CA. A CA file is judged apart, so that a bad certificate never keeps a removed CA
 * trusted.
 */
export function renewal(listeners: readonly TlsInUse[], wallMs: number): Renewal {
  const refusals = new Map<string, string>();
  const attempt = <T>(path: string, read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      refusals.set(path, messageOf(error));
      return undefined;
    }
  };
  const offers = listeners.map((listener) => {
    const { caFile } = listener.config;
    const ca = caFile && attempt(caFile, () => nextAuthorities(caFile, listener.texts, wallMs));
    return { listener, texts: { ...listener.texts, ...(ca && { ca }) } };
  });
  const [first] = listeners;
  const renewed =
    first &&
    attempt(first.config.certFile, () => {
      const pair = {
        cert: readTlsFile(first.config.certFile),
        key: readTlsFile(first.config.keyFile),
      };
      if (listeners.every(({ texts }) => texts.cert === pair.cert && texts.key === pair.key)) {
        return undefined;
      }
      checkPair(pair, first.config);
      return offers.map(({ listener, texts }) => noWorse(listener, { ...texts, ...pair }, wallMs));
    });
  const withOldCertificate = ({ listener, texts }: (typeof offers)[number]): TlsTexts => {
    const { caFile } = listener.config;
    if (caFile === undefined || texts.ca === listener.texts.ca) return listener.texts;
    const subject = "the broker's own certificate would be refused, because ";
    return attempt(caFile, () => noWorse(listener, texts, wallMs, subject)) ?? listener.texts;
  };
  return { texts: renewed ?? offers.map(withOldCertificate), refusals };
}

function nextAuthorities(path: string, { ca: old = "" }: TlsTexts, wallMs: number): string {
  const ca = readTlsFile(path);
  if (ca === old) return ca;
  // A file that is being rewritten is empty for a moment, and Node would trust its own list.
  if (ca === "") throw new Error("it is empty");
  refuseNewProblems(authorityProblems(old, wallMs), authorityProblems(ca, wallMs));
  return ca;
}

/** TLS itself accepts an empty file, and a key of another algorithm than the certificate's. */
function checkPair(pair: TlsTexts, { keyFile }: TlsConfig): void {
  const [leaf] = pemCertificates(pair.cert);
  if (leaf === undefined) throw new Error("it has no complete certificate in PEM");
  let isItsKey: boolean;
  try {
    isItsKey = leaf.checkPrivateKey(createPrivateKey(pair.key));
  } catch (cause) {
    throw new Error(`${keyFile} has no complete, unencrypted key in PEM`, { cause });
  }
  if (!isItsKey) throw new Error(`it does not match the key in ${keyFile}`);
  try {
    createSecureContext(pair);
  } catch (cause) {
    throw new Error(`TLS cannot load it: ${messageOf(cause)}`, { cause });
  }
}

function noWorse(listener: TlsInUse, texts: TlsTexts, wallMs: number, prefix = ""): TlsTexts {
  const after = listenerProblems({ ...listener, texts }, wallMs);
  refuseNewProblems(listenerProblems(listener, wallMs), after, prefix);
  return texts;
}

/**
 * A problem that the contents in use have too does no harm here, as when all clients expect another
 * name. Contents that have expired are not worth keeping.
 */
function refuseNewProblems(
  before: readonly CertificateProblem[],
  after: readonly CertificateProblem[],
  prefix = "",
): void {
  const known = new Set(before.map(({ kind }) => kind));
  const added = after.filter(({ kind }) => !known.has(kind));
  if (added.length === 0 || known.has("dates")) return;
  throw new Error(prefix + added.map(({ text }) => text).join("; "));
}
