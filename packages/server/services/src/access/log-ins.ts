import {
  ANONYMOUS_USER,
  challengeScram,
  checkUserName,
  type Identity,
  isClusterToken,
  PlainPasswords,
  readToken,
  type ScramMechanism,
  storedPassword,
  UNKNOWN_USER,
  userOf,
} from "@stratalog/access";
import { CodedError, type Random, randomUuid, sleep } from "@stratalog/base";
import { checkCurrent } from "../cluster/metadata-wait.ts";
import type { AccessHost } from "../ports/access-host.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import { notLoggedIn, shownName, tokenExpired } from "./access-errors.ts";
import type { AuditLog } from "./audit-log.ts";
import { FailedLogIns } from "./failed-log-ins.ts";
import { anonymousAt, type ClientOrigin, type Principal } from "./principal.ts";

/** A SCRAM exchange that waits for the client's proof. */
export interface ScramLogIn {
  readonly serverFirst: string;
  finish(
    clientFinal: string,
  ): Promise<{ readonly principal: Principal; readonly serverFinal: string }>;
}

export interface LogInsOptions {
  readonly metadata: ClusterMetadata;
  readonly audit: AuditLog;
  readonly random: Random;
  readonly host: AccessHost;
}

/**
 * Turns credentials into principals, for all gateways. Wrong credentials fail with
 * AUTHENTICATION_FAILED in every mode, the same whether their user exists or not. A broker that has
 * just started may not know a user yet, so it fails with a retriable error instead.
 */
export class LogIns {
  readonly #options: LogInsOptions;
  readonly #failures: FailedLogIns;
  readonly #plain = new PlainPasswords();

  constructor(options: LogInsOptions) {
    this.#options = options;
    this.#failures = new FailedLogIns(options.host.time.clock);
  }

  /**
   * The principal of a verified certificate with these names. It never fails: only `enforce`
   * requires that there is exactly one name, and a user for it.
   */
  byCertificate(names: readonly string[], origin: ClientOrigin): Principal {
    const [name = ""] = names;
    const user = names.length === 1 ? validName(name) : UNKNOWN_USER;
    return principalOf({ user, credential: { type: "certificate" } }, origin);
  }

  /**
   * The principal of an HTTP or gRPC `authorization` header. Undefined for a header that is not
   * meant for this cluster, such as a proxy may add.
   */
  async byHeader(authorization: string, origin: ClientOrigin): Promise<Principal | undefined> {
    const token = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token === undefined) return undefined;
    if (!isClusterToken(token) && this.#options.host.issuer === undefined) return undefined;
    return await this.byToken(token, origin);
  }

  /** Logs in by a token of this cluster or of the configured issuer. */
  async byToken(token: string, origin: ClientOrigin): Promise<Principal> {
    const { metadata, host } = this.#options;
    if (!isClusterToken(token)) {
      const claim = await host.issuer?.verify(token);
      const identity = {
        user: validName(claim?.user ?? ""),
        credential: { type: "issuer" },
      } as const;
      const principal = principalOf(identity, origin, claim?.expiresMs);
      if (claim === undefined) return this.#accept(principal, false, "token");
      if (userOf(metadata.image.access, principal) !== undefined) return principal;
      checkCurrent(metadata);
      // The issuer vouches for the name, so the log may show it, and the client may know the cause.
      const needs = `an enabled user "${shownName(claim.user)}"`;
      this.#options.audit.refused("log-in-failed", principal, "connect", { needs });
      throw notLoggedIn(principal);
    }
    const { identity, isGenuine, expiresMs } = readToken(metadata.image.access, token);
    const principal = this.#accept(principalOf(identity, origin, expiresMs), isGenuine, "token");
    if (expiresMs === undefined || expiresMs > host.time.clock.wallMs()) return principal;
    this.#options.audit.refused("log-in-failed", principal, "connect", { needs: "a newer token" });
    throw tokenExpired();
  }

  /** Logs in by a password in the clear, or by one of the user's tokens in its place. */
  async byPassword(name: string, password: string, origin: ClientOrigin): Promise<Principal> {
    if (isClusterToken(password)) {
      const principal = await this.byToken(password, origin);
      return this.#accept(principal, principal.user === name, "token");
    }
    const state = this.#options.metadata.image.access;
    // Kafka's tools change the password of one mechanism at a time, and the last one is the newest.
    const mechanism = state.users.get(name)?.verifiers.at(-1)?.mechanism ?? "SCRAM-SHA-512";
    const { verifier, identity } = storedPassword(state, validName(name), mechanism);
    const isRight = await this.#plain.matches(verifier, password, origin.peer);
    return await this.#acceptPassword(principalOf(identity, origin), isRight);
  }

  /** Answers the first message of SCRAM. */
  byScram(mechanism: ScramMechanism, clientFirst: string, origin: ClientOrigin): ScramLogIn {
    const { metadata, random, audit } = this.#options;
    const wasCurrent = metadata.isCurrent;
    const challenge = challengeScram(
      metadata.image.access,
      mechanism,
      clientFirst,
      randomUuid(random),
    );
    if (challenge === undefined) {
      audit.refused("log-in-failed", anonymousAt(origin), "connect", {
        needs: "a valid message of SCRAM",
      });
      throw new CodedError("AUTHENTICATION_FAILED", "the first message of SCRAM is malformed");
    }
    return {
      serverFirst: challenge.serverFirst,
      finish: async (clientFinal) => {
        const serverFinal = challenge.finish(clientFinal) ?? "";
        // The challenge may have come from outdated metadata, even if it is current by now.
        if (serverFinal === "") checkCurrent({ image: metadata.image, isCurrent: wasCurrent });
        const claimed = principalOf(challenge.identity, origin);
        return { principal: await this.#acceptPassword(claimed, serverFinal !== ""), serverFinal };
      },
    };
  }

  async #acceptPassword(claimed: Principal, isRight: boolean): Promise<Principal> {
    const delayMs = this.#failures.note(claimed, isRight);
    if (delayMs > 0) await sleep(this.#options.host.time.timers, delayMs);
    return this.#accept(claimed, isRight, "password");
  }

  /** Returns the principal if it has proved its claim and its user is enabled; throws otherwise. */
  #accept(claimed: Principal, isProved: boolean, proof: "password" | "token"): Principal {
    const { metadata, audit } = this.#options;
    const state = metadata.image.access;
    if (isProved && userOf(state, claimed) !== undefined) return claimed;
    checkCurrent(metadata);
    // A name without a user is not logged, because it may be a password in the wrong field.
    const user = isProved || state.users.has(claimed.user) ? claimed.user : UNKNOWN_USER;
    const needs = isProved ? "an enabled user" : `a valid ${proof}`;
    audit.refused("log-in-failed", { ...claimed, user }, "connect", { needs });
    const wrong =
      proof === "password" ? "the user name or password is wrong" : "the token is wrong or revoked";
    throw new CodedError("AUTHENTICATION_FAILED", `${wrong}, or the user is disabled`);
  }
}

function validName(name: string): string {
  return name !== ANONYMOUS_USER && checkUserName(name) === undefined ? name : UNKNOWN_USER;
}

function principalOf(
  identity: Identity,
  { peer, listener }: ClientOrigin,
  expiresMs?: number,
): Principal {
  return { ...identity, peer, listener, expiresMs };
}
