import {
  type Clock,
  CodedError,
  decodeJson,
  decodeTextFile,
  encodeUtf8,
  type Logger,
  shape,
} from "@stratalog/base";
import type { JWTVerifyGetKey } from "jose";
import type { OAuthConfig } from "../config/broker-config.ts";
import { jose } from "./jose.ts";
import { readTextFile } from "./text-file.ts";

/** Age at which the keys are loaded again, so that a withdrawn key stops working. */
const REFRESH_MS = 300_000;
/** Age up to which they stay in use while loading fails. */
const USABLE_MS = 3_600_000;
/** Least time between two loads: any client can cause one by a token with an unknown key. */
const PAUSE_MS = 5_000;
const DOWNLOAD_MS = 3_000;
const DOWNLOAD_BYTES_MAX = 1024 * 1024;

const keySetShape = shape.object({ keys: shape.list(shape.object({ kty: shape.text })) });

/** The public keys of an OAuth issuer, loaded when tokens need them. Created by `OAuthIssuer`. */
export class IssuerKeys {
  readonly #source: OAuthConfig["keys"];
  readonly #clock: Clock;
  readonly #logger: Logger;
  #loaded: { readonly find: JWTVerifyGetKey; readonly atMs: number } | undefined;
  /** The latest load, which may still run. */
  #attempt = { atMs: -Infinity, hasSucceeded: Promise.resolve(false) };

  /** Throws INVALID_CONFIG for an unusable file. A URL need not answer when a broker starts. */
  constructor(source: OAuthConfig["keys"], clock: Clock, logger: Logger) {
    this.#source = source;
    this.#clock = clock;
    this.#logger = logger;
    if ("file" in source) this.#take(readKeyFile(source.file));
  }

  /** Finds a token's key. Rejects with a CodedError only when the keys are out of reach. */
  readonly find: JWTVerifyGetKey = async (header, token) => {
    if (this.#ageMs >= REFRESH_MS) await this.#reload();
    if (this.#loaded === undefined || this.#ageMs >= USABLE_MS) throw outOfReach();
    try {
      return await this.#loaded.find(header, token);
    } catch (error) {
      if (!(error instanceof jose().errors.JWKSNoMatchingKey)) throw error;
      // The issuer may have a new key.
      if (!(await this.#reload())) throw outOfReach();
      return await this.#loaded.find(header, token);
    }
  };

  get #ageMs(): number {
    return this.#clock.monotonicMs() - (this.#loaded?.atMs ?? -Infinity);
  }

  /** Resolves with whether the load succeeded. Callers within `PAUSE_MS` share one load. */
  #reload(): Promise<boolean> {
    const atMs = this.#clock.monotonicMs();
    if (atMs - this.#attempt.atMs >= PAUSE_MS) this.#attempt = { atMs, hasSucceeded: this.#load() };
    return this.#attempt.hasSucceeded;
  }

  async #load(): Promise<boolean> {
    const source = this.#source;
    try {
      this.#take("file" in source ? readKeyFile(source.file) : await download(source.url));
      return true;
    } catch (error) {
      this.#logger.warn({ ...source, err: error }, "the OAuth issuer's keys cannot be loaded");
      return false;
    }
  }

  #take(text: string): void {
    const checked = decodeJson(encodeUtf8(text), keySetShape);
    if (!checked.ok) {
      const message = `access.oauth.jwks names no JSON Web Key Set: ${checked.reason}`;
      throw new CodedError("INVALID_CONFIG", message);
    }
    // The checked value has lost the fields that the shape does not name.
    const keySet = JSON.parse(text) as { keys: { kty: string }[] };
    this.#loaded = { find: jose().createLocalJWKSet(keySet), atMs: this.#clock.monotonicMs() };
  }
}

function readKeyFile(path: string): string {
  return readTextFile(path, "access.oauth.jwks.file");
}

async function download(url: string): Promise<string> {
  // A redirect could lead to an address without TLS.
  const response = await fetch(url, {
    redirect: "error",
    signal: AbortSignal.timeout(DOWNLOAD_MS),
  });
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    sizeBytes += chunk.length;
    if (sizeBytes > DOWNLOAD_BYTES_MAX) throw new Error(`more than ${DOWNLOAD_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return decodeTextFile(Buffer.concat(chunks));
}

function outOfReach(): CodedError {
  const message = "this broker cannot load the keys of the OAuth issuer; try again";
  return new CodedError("BROKER_NOT_AVAILABLE", message);
}
