import { type Clock, CodedError, type Logger } from "@stratalog/base";
import type { TokenIssuer } from "@stratalog/services";
import type { OAuthConfig } from "../config/broker-config.ts";
import { IssuerKeys } from "./issuer-keys.ts";
import { jose } from "./jose.ts";

/** Only asymmetric ones: with a symmetric algorithm, a published key could sign. */
const ALGORITHMS = [
  ...["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`)),
  "EdDSA",
];
/** How far the issuer's clock may be ahead, for a token that is valid from its moment of issue. */
const CLOCK_TOLERANCE_SECONDS = 60;

/** Checks the JSON Web Tokens of one issuer. Created by `nodeEnvironment`. */
export class OAuthIssuer implements TokenIssuer {
  readonly #config: OAuthConfig;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #keys: IssuerKeys;

  /** Throws INVALID_CONFIG for an unusable file of keys. */
  constructor(config: OAuthConfig, clock: Clock, logger: Logger) {
    this.#config = config;
    this.#clock = clock;
    this.#logger = logger;
    this.#keys = new IssuerKeys(config.keys, clock, logger);
  }

  async verify(token: string): ReturnType<TokenIssuer["verify"]> {
    const { issuer, audience, userClaim } = this.#config;
    const { jwtVerify, errors } = jose();
    try {
      const { payload } = await jwtVerify(token, this.#keys.find, {
        issuer,
        audience,
        algorithms: ALGORITHMS,
        currentDate: new Date(this.#clock.wallMs()),
        clockTolerance: CLOCK_TOLERANCE_SECONDS,
      });
      const user = payload[userClaim];
      // The expiry is required, and gets no tolerance: calls are refused from that moment on.
      const expiresMs = Math.floor((payload.exp ?? 0) * 1_000);
      if (expiresMs <= this.#clock.wallMs()) return this.#refuse("claim exp");
      return typeof user === "string" ? { user, expiresMs } : this.#refuse(`claim ${userClaim}`);
    } catch (error) {
      if (CodedError.is(error)) throw error;
      // The error itself holds the token's claims, so it is not logged.
      if (error instanceof errors.JWTClaimValidationFailed)
        return this.#refuse(`claim ${error.claim}`);
      return this.#refuse(error instanceof errors.JOSEError ? error.code : "an unusable key");
    }
  }

  #refuse(reason: string): undefined {
    this.#logger.debug({ reason }, "a token of the OAuth issuer is refused");
    return undefined;
  }
}
