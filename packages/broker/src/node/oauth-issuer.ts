import { type Clock, CodedError, type Logger, RefusalLog } from "@stratalog/base";
import type { TokenIssuer } from "@stratalog/services";
import { errors, type JWTPayload, jwtVerify } from "jose";
import type { OAuthConfig } from "../config/broker-config.ts";
import { IssuerKeys } from "./issuer-keys.ts";

/** Only asymmetric ones: with a symmetric algorithm, a published key could sign. */
const ALGORITHMS = [
  ...["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`)),
  "EdDSA",
];
/** How far the issuer's clock may be ahead, for a token that is valid from its moment of issue. */
const CLOCK_TOLERANCE_SECONDS = 60;
const SUBJECT_CHARACTERS_MAX = 255;

/** Checks the JSON Web Tokens of one issuer. */
export class OAuthIssuer implements TokenIssuer {
  readonly #config: OAuthConfig;
  readonly #clock: Clock;
  readonly #refusals: RefusalLog;
  readonly #keys: IssuerKeys;

  /** Throws INVALID_CONFIG for an unusable file of keys. */
  constructor(config: OAuthConfig, clock: Clock, logger: Logger) {
    this.#config = config;
    this.#clock = clock;
    this.#refusals = new RefusalLog(logger, clock);
    this.#keys = new IssuerKeys(config.keys, clock, logger);
  }

  async verify(token: string): ReturnType<TokenIssuer["verify"]> {
    const { audience, audienceClaim, userClaim } = this.#config;
    const claims = await this.#signedClaims(token);
    if (claims === undefined) return undefined;
    if (![claimAt(claims, audienceClaim)].flat().includes(audience)) {
      return this.#refuse(`its claim ${audienceClaim} lacks access.oauth.audience`, claims);
    }
    // The expiry is required, and gets no tolerance: calls are refused from that moment on.
    const expiresMs = Math.floor((claims.exp ?? 0) * 1_000);
    if (expiresMs <= this.#clock.wallMs())
      return this.#refuse("its claim exp is missing or in the past", claims);
    const user = claimAt(claims, userClaim);
    if (typeof user === "string") return { user, expiresMs };
    return this.#refuse(
      `its claim ${userClaim} is not a string; see access.oauth.user.claim`,
      claims,
    );
  }

  /** The claims of a token that the issuer has signed, and whose times are valid. */
  async #signedClaims(token: string): Promise<JWTPayload | undefined> {
    const options = {
      issuer: this.#config.issuer,
      algorithms: ALGORITHMS,
      currentDate: new Date(this.#clock.wallMs()),
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
    };
    try {
      return (await this.#keys.use((find) => jwtVerify(token, find, options))).payload;
    } catch (error) {
      if (CodedError.is(error)) throw error;
      // The error itself holds all of the token's claims, so it is not logged.
      if (error instanceof errors.JWTClaimValidationFailed || error instanceof errors.JWTExpired) {
        return this.#refuse(`its claim ${error.claim} is not accepted`, error.payload);
      }
      return this.#refuse(error instanceof errors.JOSEError ? error.code : "an unusable key");
    }
  }

  /** `claims` are those of a token whose signature is good. */
  #refuse(reason: string, claims?: JWTPayload): undefined {
    const subject =
      typeof claims?.sub === "string" ? claims.sub.slice(0, SUBJECT_CHARACTERS_MAX) : undefined;
    const message = "a token of the OAuth issuer is refused";
    this.#refusals.warn(`${reason} ${subject}`, { reason, subject }, message);
    return undefined;
  }
}

/** The claim of this name, or else the one to which its dots lead. Names may have dots themselves. */
function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const entries: [string, unknown][] = Object.entries(claims);
  const exact = entries.find(([name]) => name === path);
  if (exact !== undefined) return exact[1];
  return entries
    .filter(([name]) => path.startsWith(`${name}.`))
    .map(([name, nested]) => claimAt(nested, path.slice(name.length + 1)))
    .find((claim) => claim !== undefined);
}
