import {
  type Clock,
  CodedError,
  decodeJson,
  encodeUtf8,
  type Logger,
  shape,
} from "@stratalog/base";
import { createLocalJWKSet, errors, type JWTVerifyGetKey } from "jose";
import type { OAuthConfig } from "../config/broker-config.ts";
import { download } from "./download.ts";
import { readTextFile } from "./text-file.ts";

/** Age at which the keys are loaded again, so that a withdrawn key stops working. */
const REFRESH_MS = 300_000;
/** Age up to which they stay in use while loading fails. */
const USABLE_MS = 3_600_000;
/** Least time between two loads: any client can cause one by a token with an unknown key. */
const PAUSE_MS = 5_000;

const keySetShape = shape.object({ keys: shape.list(shape.object({ kty: shape.text })) });

/** The public keys of an OAuth issuer, loaded when tokens need them. */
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
    else readAuthorities(source.caFile);
  }

  /**
   * Runs the check of a token with these keys, and again with newer ones if its key may be among
   * those. Rejects as `check` does, or with a retriable CodedError when newer keys are not at hand.
   */
  async use<T>(check: (find: JWTVerifyGetKey) => Promise<T>): Promise<T> {
    const earlierAttempt = this.#attempt;
    let namesKey = false;
    const find: JWTVerifyGetKey = async (header, token) => {
      namesKey = header.kid !== undefined;
      if (this.#ageMs >= REFRESH_MS) await this.#reload();
      if (this.#loaded === undefined || this.#ageMs >= USABLE_MS) throw outOfReach();
      return await this.#loaded.find(header, token);
    };
    const lacksKey = (error: unknown): boolean => {
      const { JWKSNoMatchingKey, JWSSignatureVerificationFailed } = errors;
      if (error instanceof JWKSNoMatchingKey) return true;
      return !namesKey && error instanceof JWSSignatureVerificationFailed;
    };
    try {
      return await check(find);
    } catch (error) {
      if (!lacksKey(error)) throw error;
    }
    if (!(await this.#reload())) throw outOfReach();
    return await check(find).catch((error: unknown) => {
      // Keys that were asked for before the token came prove nothing about it.
      throw lacksKey(error) && this.#attempt === earlierAttempt ? notLoadedYet() : error;
    });
  }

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
      this.#take(
        "file" in source
          ? readKeyFile(source.file)
          : await download(source.url, readAuthorities(source.caFile)),
      );
      return true;
    } catch (error) {
      this.#logger.warn({ ...source, err: error }, "the OAuth issuer's keys cannot be loaded");
      return false;
    }
  }

  #take(text: string): void {
    const checked = decodeJson(encodeUtf8(text), keySetShape);
    if (!checked.ok) {
      const message = `access.oauth.jwks does not point to a JSON Web Key Set: ${checked.reason}`;
      throw new CodedError("INVALID_CONFIG", message);
    }
    // The checked value has lost the fields that the shape does not name.
    const keySet = JSON.parse(text) as { keys: { kty: string }[] };
    this.#loaded = { find: createLocalJWKSet(keySet), atMs: this.#clock.monotonicMs() };
  }
}

function readKeyFile(path: string): string {
  return readTextFile(path, "access.oauth.jwks.file");
}

function readAuthorities(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  const pem = readTextFile(path, "access.oauth.jwks.ca.file");
  // For an empty text Node would trust its own list.
  if (pem.includes("CERTIFICATE-----")) return pem;
  throw new CodedError(
    "INVALID_CONFIG",
    `access.oauth.jwks.ca.file ${path} has no certificate in PEM`,
  );
}

function notLoadedYet(): CodedError {
  const message = `this broker does not know the token's key yet; try again in ${PAUSE_MS / 1_000} s`;
  return new CodedError("BROKER_NOT_AVAILABLE", message);
}

function outOfReach(): CodedError {
  const message = "this broker cannot load the keys of the OAuth issuer; try again";
  return new CodedError("BROKER_NOT_AVAILABLE", message);
}
