import { constants } from "node:crypto";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import {
  type Clock,
  CodedError,
  type Logger,
  messageOf,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { TlsConfig } from "../config/broker-config.ts";
import { hasPublicAuthority } from "./authorities.ts";
import { type CertificatePurpose, certificateProblems } from "./certificate-problems.ts";
import { readTextFile } from "./text-file.ts";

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

/** A listener's certificate, key and authorities, reloaded when the files change. */
export class TlsFiles {
  readonly #config: TlsConfig;
  readonly #purposes: readonly CertificatePurpose[];
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #reloadIntervalMs: number;
  readonly #callbacks = new Set<() => void>();
  #current: SecureContextOptions;
  #trustsPublicAuthorities: boolean | undefined;
  /** Why the files were not usable at the last check; logged when it changes. */
  #problem: string | undefined;
  #timer: Timer | undefined;

  /** Reads the files. Throws INVALID_CONFIG when one is missing or they do not match. */
  constructor(options: {
    readonly config: TlsConfig;
    /** Purposes that the certificate must support. */
    readonly purposes: readonly CertificatePurpose[];
    readonly clock: Clock;
    readonly timers: Timers;
    readonly logger: Logger;
    /** Interval between checks of the files. Default 2,000. */
    readonly reloadIntervalMs?: number;
  }) {
    this.#config = options.config;
    this.#purposes = options.purposes;
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#logger = options.logger;
    this.#reloadIntervalMs = options.reloadIntervalMs ?? RELOAD_INTERVAL_MS;
    this.#current = checked(readMaterial(this.#config), this.#config);
    this.#warnOfProblems();
  }

  /** Options for new connections. */
  get current(): SecureContextOptions {
    return this.#current;
  }

  get clientAuth(): TlsConfig["clientAuth"] {
    return this.#config.clientAuth;
  }

  get brokerNames(): TlsConfig["brokerNames"] {
    return this.#config.brokerNames;
  }

  /** Whether the current authorities include one that signs for anyone. */
  get trustsPublicAuthorities(): boolean {
    this.#trustsPublicAuthorities ??= hasPublicAuthority(String(this.#current.ca ?? ""));
    return this.#trustsPublicAuthorities;
  }

  /** Whether clients must show a certificate. */
  get requiresClientCertificate(): boolean {
    return this.#config.clientAuth === "required";
  }

  /**
   * Calls back when `current` has changed. Returns a function that removes the callback. The files
   * are checked only while there are callbacks.
   */
  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    this.#timer ??= this.#schedule();
    return () => {
      this.#callbacks.delete(callback);
      if (this.#callbacks.size > 0) return;
      this.#timer?.cancel();
      this.#timer = undefined;
    };
  }

  #schedule(): Timer {
    return this.#timers.after(this.#reloadIntervalMs, () => {
      this.#timer = this.#schedule();
      this.#reload();
    });
  }

  /** Logs problems without refusing the certificate: not every client checks all of them. */
  #warnOfProblems(): void {
    const { certFile, advertisedHost: host } = this.#config;
    const use = { purposes: this.#purposes, host, wallMs: this.#clock.wallMs() };
    const problems = certificateProblems(String(this.#current.cert), use);
    if (problems.length === 0) return;
    this.#logger.warn(
      { certFile, problems },
      "other brokers and clients will refuse this broker's certificate",
    );
  }

  /**
   * Reads the files again. Missing or mismatched files, as in the middle of a renewal, leave the
   * current ones in use.
   */
  #reload(): void {
    const { certFile } = this.#config;
    const before = this.#problem;
    let hasChanged: boolean;
    try {
      const read = readMaterial(this.#config);
      // A file that is being rewritten is empty for a moment, and Node would trust its own list.
      if (read.ca === "" && this.#current.ca !== "") {
        throw new CodedError("INVALID_CONFIG", `${this.#config.caFile} is empty`);
      }
      hasChanged = !isSame(read, this.#current);
      if (hasChanged) this.#current = checked(read, this.#config);
    } catch (error) {
      const { message } = CodedError.from(error);
      this.#problem = message;
      if (message === before) return;
      this.#logger.warn(
        { err: error, certFile },
        "TLS files are not usable; the old ones stay in use",
      );
      return;
    }
    this.#problem = undefined;
    if (hasChanged) {
      this.#trustsPublicAuthorities = undefined;
      this.#logger.info({ certFile }, "TLS files were loaded again");
      this.#warnOfProblems();
      for (const callback of this.#callbacks) callback();
    } else if (before !== undefined) {
      this.#logger.info({ certFile }, "TLS files are usable again, and unchanged");
    }
  }
}

function readMaterial(config: TlsConfig): SecureContextOptions {
  const { certFile, keyFile, caFile } = config;
  return {
    cert: readPem(certFile),
    key: readPem(keyFile),
    ...(caFile === undefined ? {} : { ca: readPem(caFile) }),
    ...(config.minVersion === "TLSv1.2" ? FROM_TLS_1_2 : { minVersion: "TLSv1.3" }),
  };
}

function readPem(path: string): string {
  return readTextFile(path, "a TLS file");
}

function checked(material: SecureContextOptions, config: TlsConfig): SecureContextOptions {
  try {
    createSecureContext(material);
    return material;
  } catch (error) {
    const reason = messageOf(error);
    const { certFile, keyFile } = config;
    throw new CodedError(
      "INVALID_CONFIG",
      `${certFile} and ${keyFile} are not a certificate and its key in PEM: ${reason}`,
      { details: { certFile, keyFile }, cause: error },
    );
  }
}

function isSame(a: SecureContextOptions, b: SecureContextOptions): boolean {
  return a.cert === b.cert && a.key === b.key && a.ca === b.ca;
}
