import { CodedError, type Time } from "@stratalog/base";
import type { TokenConnection } from "../../ports/token-connection.ts";
import type { CallLimits } from "../../ports/transport.ts";
import type { Scope } from "../../runtime/scope.ts";
import type { LogIn } from "./log-in.ts";

/** A broker to log in at, and the lifetime of the client's connection to it. */
export interface LogInPlace {
  readonly address: string;
  readonly scope: Scope;
  /** Makes a further connection to the broker, which the caller closes. */
  connectSeparately(): TokenConnection;
}

/** What a keeper uses. */
export interface SessionKeeperOptions extends Time {
  readonly logIn: LogIn;
}

/** Longest login, including the application's function that gives a token. */
export const LOG_IN_MS_MAX = 30_000;
/** The share of a token's lifetime after which it is renewed. */
const RENEWAL_SHARE = 2 / 3;
const RENEWAL_RETRY_MS = 5_000;
/** How long an unreported refusal is kept: longer than any pause between two retries of a call. */
const UNREPORTED_MS = 2_000;

/**
 * Keeps the token that all connections of one client use. Calls renew it, so an idle client has no
 * timer.
 */
export class SessionKeeper {
  readonly #options: SessionKeeperOptions;
  #session: { readonly token: string; readonly endMs: number; renewalMs: number } | undefined;
  /** Running logins by address: a silent broker must not hold up the calls to the others. */
  readonly #running = new Map<string, Promise<string>>();
  /** A refusal that no call has received yet. Brokers delay refusals beyond short timeouts. */
  #unreported: { readonly error: CodedError; readonly untilMs: number } | undefined;
  /** The most that the wall clock has been ahead of the monotonic one since the last login. */
  #offsetMs = -Infinity;

  constructor(options: SessionKeeperOptions) {
    this.#options = options;
  }

  /** The token of the latest login, which may have expired. */
  get token(): string | undefined {
    return this.#session?.token;
  }

  /** The valid token, after a login if necessary. The login outlasts the caller's limits. */
  async obtain(place: LogInPlace, limits: CallLimits): Promise<string> {
    place.scope.check(limits.signal);
    const token = this.#current(place);
    if (token !== undefined) return token;
    try {
      const refusal = this.#unreported;
      if (refusal && this.#options.clock.monotonicMs() < refusal.untilMs) throw refusal.error;
      return await place.scope.within(this.#sharedLogIn(place), limits, lateError);
    } catch (error) {
      if (error === this.#unreported?.error) this.#unreported = undefined;
      throw error;
    }
  }

  /** Forgets a token that a broker has refused, unless a newer one has replaced it. */
  discard(token: string): void {
    if (this.#session?.token === token) this.#session = undefined;
  }

  /** The valid token, if there is one. Begins its renewal in the background when that is due. */
  #current(place: LogInPlace): string | undefined {
    const session = this.#session;
    const nowMs = this.#nowMs();
    if (session === undefined || nowMs >= session.endMs) return undefined;
    if (nowMs >= session.renewalMs) {
      session.renewalMs = nowMs + RENEWAL_RETRY_MS;
      this.#sharedLogIn(place).catch(() => {
        // The old token still works, and a later call tries again.
      });
    }
    return session.token;
  }

  /**
   * The wall clock, because tokens also age while the machine sleeps. It ignores a step back, which
   * would put off the renewal until after the token's end.
   */
  #nowMs(): number {
    const { clock } = this.#options;
    const [wallMs, monotonicMs] = [clock.wallMs(), clock.monotonicMs()];
    this.#offsetMs = Math.max(this.#offsetMs, wallMs - monotonicMs);
    return monotonicMs + this.#offsetMs;
  }

  #sharedLogIn(place: LogInPlace): Promise<string> {
    const { address } = place;
    return this.#running.getOrInsertComputed(address, () =>
      this.#logIn(place).finally(() => this.#running.delete(address)),
    );
  }

  /** Uses a connection of its own, so that no idle socket is left. */
  async #logIn(place: LogInPlace): Promise<string> {
    const { logIn, clock } = this.#options;
    const connection = place.connectSeparately();
    try {
      const limits = { timeoutMs: LOG_IN_MS_MAX };
      const { token, lifetimeMs } = await place.scope.within(logIn(connection), limits, lateError);
      this.#offsetMs = -Infinity;
      const nowMs = this.#nowMs();
      const renewalMs = nowMs + lifetimeMs * RENEWAL_SHARE;
      this.#session = { token, endMs: nowMs + lifetimeMs, renewalMs };
      this.#unreported = undefined;
      return token;
    } catch (thrown) {
      const error = errorForCaller(CodedError.from(thrown));
      if (error.code === "AUTHENTICATION_FAILED") {
        this.#unreported = { error, untilMs: clock.monotonicMs() + UNREPORTED_MS };
      }
      throw error;
    } finally {
      connection.close();
    }
  }
}

function lateError(): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", "authentication did not finish in time");
}

/** The error for a call that waited for a failed login. That call was never sent. */
function errorForCaller({ code, message, details, cause }: CodedError): CodedError {
  return new CodedError(code, message, { details, cause, outcomeUnknown: false });
}
