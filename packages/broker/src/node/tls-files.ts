import { constants } from "node:crypto";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { CodedError, type Logger, messageOf, type Time, type Timer } from "@stratalog/base";
import type { TlsConfig } from "../config/broker-config.ts";
import { hasPublicAuthority } from "./authorities.ts";
import {
  listenerProblems,
  readTlsFile,
  renewal,
  type TlsInUse,
  type TlsTexts,
} from "./tls-renewal.ts";

const RELOAD_INTERVAL_MS = 2_000;

/**
 * TLS 1.2 with what 1.3 guarantees: forward secrecy, authenticated encryption, and no
 * renegotiation, by which a client could change its certificate.
 */
const FROM_TLS_1_2: SecureContextOptions = {
  minVersion: "TLSv1.2",
  ciphers: [
    "TLS_AES_256_GCM_SHA384",
    "TLS_CHACHA20_POLY1305_SHA256",
    "TLS_AES_128_GCM_SHA256",
    "ECDHE+AESGCM",
    "ECDHE+CHACHA20",
  ].join(":"),
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
};

/** The certificates, keys and CAs of a broker's listeners, reloaded when their files change. */
export class TlsFiles {
  readonly #time: Time;
  readonly #logger: Logger;
  readonly #listeners = new Map<TlsConfig, ListenerFiles>();
  #refusals: ReadonlyMap<string, string> = new Map();
  #timer: Timer | undefined;

  constructor(time: Time, logger: Logger) {
    this.#time = time;
    this.#logger = logger;
  }

  get listeners(): readonly TlsInUse[] {
    return [...this.#listeners.values()];
  }

  /** Why the present contents of a file were not taken at the last check, by its path. */
  get refusals(): ReadonlyMap<string, string> {
    return this.#refusals;
  }

  /** Reads a listener's files. Throws INVALID_CONFIG when one is missing or they do not match. */
  open(config: TlsConfig, { isPeer }: { readonly isPeer: boolean }): ListenerFiles {
    const listener = new ListenerFiles(config, isPeer, () => this.#schedule());
    this.#listeners.set(config, listener);
    this.#warnOfProblems(listener);
    return listener;
  }

  /** The files are checked only while a listener follows them. */
  #schedule(): void {
    this.#timer?.cancel();
    if (![...this.#listeners.values()].some(({ isFollowed }) => isFollowed)) return;
    this.#timer = this.#time.timers.after(RELOAD_INTERVAL_MS, () => {
      this.#schedule();
      this.#reload();
    });
  }

  /** Logs problems of a certificate that is in use: not every client checks all of them. */
  #warnOfProblems(listener: TlsInUse): void {
    const problems = listenerProblems(listener, this.#time.clock.wallMs()).map(({ text }) => text);
    if (problems.length === 0) return;
    this.#logger.warn(
      { certFile: listener.config.certFile, problems },
      "other brokers and clients will refuse this broker's certificate",
    );
  }

  /** Refused files are judged again each time, because a certificate may not be valid yet. */
  #reload(): void {
    const before = this.#refusals;
    const refusals = new Map<string, string>();
    const loaded = new Set<string | undefined>();
    for (const listeners of this.#byCertificate()) {
      const next = renewal(listeners, this.#time.clock.wallMs());
      for (const [file, reason] of next.refusals) refusals.set(file, reason);
      for (const [index, listener] of listeners.entries()) {
        const texts = next.texts[index] ?? listener.texts;
        if (texts === listener.texts) continue;
        const { certFile, caFile } = listener.config;
        if (!loaded.has(certFile)) this.#logger.info({ certFile }, "TLS files were loaded again");
        loaded.add(certFile).add(caFile);
        listener.take(texts);
        this.#warnOfProblems(listener);
      }
    }
    this.#refusals = refusals;
    for (const [file, reason] of refusals) {
      if (reason === before.get(file)) continue;
      this.#logger.warn({ file, reason }, "TLS files are not usable; the old ones stay in use");
    }
    for (const file of before.keys()) {
      if (refusals.has(file) || loaded.has(file)) continue;
      this.#logger.info({ file }, "TLS files are usable again, and unchanged");
    }
  }

  #byCertificate(): Iterable<readonly ListenerFiles[]> {
    const filesOf = ({ config }: ListenerFiles) =>
      JSON.stringify([config.certFile, config.keyFile]);
    return Map.groupBy(this.#listeners.values(), filesOf).values();
  }
}

/** One listener's certificate, key and CAs. */
export class ListenerFiles implements TlsInUse {
  readonly config: TlsConfig;
  readonly isPeer: boolean;
  readonly #onFollowersChange: () => void;
  readonly #callbacks = new Set<() => void>();
  #current: SecureContextOptions & TlsTexts;
  #trustsPublicAuthorities: boolean | undefined;

  constructor(config: TlsConfig, isPeer: boolean, onFollowersChange: () => void) {
    this.config = config;
    this.isPeer = isPeer;
    this.#onFollowersChange = onFollowersChange;
    this.#current = firstOptions(config);
  }

  /** Options for new connections. */
  get current(): SecureContextOptions {
    return this.#current;
  }

  get texts(): TlsTexts {
    return this.#current;
  }

  get clientAuth(): TlsConfig["clientAuth"] {
    return this.config.clientAuth;
  }

  get brokerNames(): TlsConfig["brokerNames"] {
    return this.config.brokerNames;
  }

  /** Whether the current authorities include one that signs for anyone. */
  get trustsPublicAuthorities(): boolean {
    this.#trustsPublicAuthorities ??= hasPublicAuthority(this.#current.ca ?? "");
    return this.#trustsPublicAuthorities;
  }

  /** Whether clients must show a certificate. */
  get requiresClientCertificate(): boolean {
    return this.config.clientAuth === "required";
  }

  get isFollowed(): boolean {
    return this.#callbacks.size > 0;
  }

  /** Calls back when `current` has changed. Returns a function that removes the callback. */
  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    this.#onFollowersChange();
    return () => {
      this.#callbacks.delete(callback);
      this.#onFollowersChange();
    };
  }

  take(texts: TlsTexts): void {
    this.#current = { ...this.#current, ...texts };
    this.#trustsPublicAuthorities = undefined;
    for (const callback of this.#callbacks) callback();
  }
}

function firstOptions(config: TlsConfig): SecureContextOptions & TlsTexts {
  const { certFile, keyFile, caFile } = config;
  const versions: SecureContextOptions =
    config.minVersion === "TLSv1.2" ? FROM_TLS_1_2 : { minVersion: "TLSv1.3" };
  const texts: TlsTexts = {
    cert: readTlsFile(certFile),
    key: readTlsFile(keyFile),
    ...(caFile === undefined ? {} : { ca: readTlsFile(caFile) }),
  };
  try {
    createSecureContext(texts);
    return Object.assign({}, versions, texts);
  } catch (error) {
    const reason = messageOf(error);
    throw new CodedError(
      "INVALID_CONFIG",
      `${certFile} and ${keyFile} are not a certificate and its key in PEM: ${reason}`,
      { details: { certFile, keyFile }, cause: error },
    );
  }
}
