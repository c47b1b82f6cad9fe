import { type ScramMechanism, signSession, userOf } from "@stratalog/access";
import { CodedError, randomUuid } from "@stratalog/base";
import { notLoggedIn } from "./access-errors.ts";
import type { LogIns, LogInsOptions, ScramLogIn } from "./log-ins.ts";
import type { ClientOrigin } from "./principal.ts";

const SESSION_MS = 3_600_000;
/** Logins between their two calls. One more makes the broker forget the oldest. */
const PENDING_MAX = 10_000;
const PENDING_MS_MAX = 60_000;

/** The result of a login by password. */
export interface Session {
  readonly serverFinal: string;
  /** Valid on every broker. */
  readonly token: string;
  readonly lifetimeMs: number;
}

/**
 * SCRAM in two calls to one broker, for gRPC and HTTP. It ends with a token that later calls carry.
 */
export class SessionService {
  readonly #options: LogInsOptions;
  readonly #logIns: LogIns;
  readonly #pending = new Map<string, { readonly logIn: ScramLogIn; readonly startMs: number }>();

  constructor(options: LogInsOptions, logIns: LogIns) {
    this.#options = options;
    this.#logIns = logIns;
  }

  begin(
    mechanism: ScramMechanism,
    clientFirst: string,
    origin: ClientOrigin,
  ): { readonly exchangeId: string; readonly serverFirst: string } {
    const { random, host } = this.#options;
    const logIn = this.#logIns.byScram(mechanism, clientFirst, origin);
    const exchangeId = randomUuid(random);
    const [oldest = ""] = this.#pending.keys();
    if (this.#pending.size >= PENDING_MAX) this.#pending.delete(oldest);
    this.#pending.set(exchangeId, { logIn, startMs: host.time.clock.monotonicMs() });
    return { exchangeId, serverFirst: logIn.serverFirst };
  }

  /** An exchange takes one proof, so a recorded message cannot be replayed. */
  async finish(exchangeId: string, clientFinal: string): Promise<Session> {
    const { metadata, host } = this.#options;
    const { clock } = host.time;
    const pending = this.#pending.get(exchangeId);
    this.#pending.delete(exchangeId);
    if (pending === undefined || clock.monotonicMs() - pending.startMs > PENDING_MS_MAX) {
      const message = "this broker knows no such authentication attempt; start again";
      throw new CodedError("AUTHENTICATION_FAILED", message, { details: { isExpired: true } });
    }
    const { principal, serverFinal } = await pending.logIn.finish(clientFinal);
    const state = metadata.image.access;
    // The token is signed for the present password, so that must still be the one that was proved.
    if (userOf(state, principal) === undefined) throw notLoggedIn(principal);
    const token = signSession(state, principal.user, Math.floor(clock.wallMs()) + SESSION_MS);
    return { serverFinal, token, lifetimeMs: SESSION_MS };
  }
}
