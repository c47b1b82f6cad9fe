import { NEEDS, type Operation } from "@stratalog/access";
import { CodedError, type Time } from "@stratalog/base";
import type { KafkaError } from "@stratalog/kafka-protocol";
import {
  hasLoggedIn,
  type LogInListener,
  type Principal,
  type Services,
} from "@stratalog/services";
import { saslMechanisms, type SaslStep } from "./mechanisms.ts";

/** Longest lifetime that a client is given. The timers of clients on Node overflow after 24 days. */
const LIFETIME_MS_MAX = 24 * 3_600_000;
/** Bounds the parsing of a message in every mode of access. */
const MESSAGE_BYTES_MAX = 64 * 1024;

/** Why a login ends its connection. Without `error` the cause will pass, and a retry may succeed. */
export interface SaslFailure {
  readonly error?: KafkaError;
  readonly reason: string;
}

/** The answer to one message of a login. */
export interface SaslReply {
  readonly reply: Uint8Array;
  /** Time within which the client must log in again; 0: never. */
  readonly lifetimeMs: number;
}

interface Surroundings {
  readonly services: Services;
  readonly steadyTime: Time;
  readonly isEncrypted: boolean;
}

/**
 * The user of one connection. It is settled by a login with SASL, or else by the first request
 * that needs a user: then it is the certificate's user, or anonymous. From then on the connection
 * counts against that user's quota, and ends when the user loses access. A client that has logged
 * in may do so again as the same user, to renew a token.
 */
export class ConnectionLogIn {
  readonly #surroundings: Surroundings;
  readonly #listener: LogInListener;
  readonly #mechanisms: ReadonlyMap<string, SaslStep>;
  #principal: Principal;
  /** Set while a message of SASL is expected. */
  #exchange: { readonly step: SaslStep; readonly isBare: boolean } | undefined;
  #settled: { readonly uncount: () => void; readonly stopWatching: () => void } | undefined;
  #isClosed = false;

  constructor(principal: Principal, surroundings: Surroundings, listener: LogInListener) {
    this.#principal = principal;
    this.#surroundings = surroundings;
    this.#listener = listener;
    const { services, isEncrypted } = surroundings;
    this.#mechanisms = saslMechanisms(services.logIns, principal, isEncrypted);
  }

  get principal(): Principal {
    return this.#principal;
  }

  get mechanisms(): readonly string[] {
    return [...this.#mechanisms.keys()];
  }

  /** Whether the client can do nothing until it has logged in. */
  get isRequired(): boolean {
    if (this.#settled !== undefined) return false;
    return !this.#surroundings.services.access.allows(this.#principal, "findBrokers");
  }

  /** Whether the next frame is a message of SASL without a request around it. */
  get expectsBareMessage(): boolean {
    return this.#exchange?.isBare === true;
  }

  /** Throws a CodedError unless the connection may make a request now. */
  admit(operation: Operation): void {
    if (NEEDS[operation].isPublic) return;
    if (this.#settled === undefined && this.#exchange !== undefined) {
      throw new CodedError("AUTHENTICATION_FAILED", "authentication is not finished");
    }
    this.#surroundings.services.access.admit(this.#principal, operation);
    if (this.#settled === undefined) this.#settle(this.#principal);
  }

  /** Begins a login. */
  begin(
    mechanism: string,
    { isBare }: { readonly isBare: boolean },
  ): Required<SaslFailure> | undefined {
    if (this.#exchange !== undefined) return outOfOrder("authentication has already begun");
    if (this.#settled !== undefined && !hasLoggedIn(this.#principal)) {
      return outOfOrder("authentication must come before other requests");
    }
    const step = this.#mechanisms.get(mechanism);
    if (step === undefined) {
      const reason =
        mechanism === "PLAIN"
          ? "PLAIN needs TLS; use SCRAM on this port"
          : `the mechanism is not one of ${this.mechanisms.join(", ")}`;
      return { error: "UNSUPPORTED_SASL_MECHANISM", reason };
    }
    this.#exchange = { step, isBare };
    return undefined;
  }

  /** Answers the next message of the login that has begun. */
  async answer(message: Uint8Array): Promise<SaslReply | SaslFailure> {
    const exchange = this.#exchange;
    if (exchange === undefined) return outOfOrder("SaslHandshake must come first");
    this.#exchange = undefined;
    if (message.length > MESSAGE_BYTES_MAX) return failed("the message is too long");
    try {
      const result = await exchange.step(Buffer.from(message).toString());
      const reply = Buffer.from(result.reply);
      if ("next" in result) {
        this.#exchange = { ...exchange, step: result.next };
        return { reply, lifetimeMs: 0 };
      }
      if (this.#settled !== undefined && result.principal.user !== this.#principal.user) {
        return failed("a connection cannot change its user");
      }
      this.#settle(result.principal);
      return { reply, lifetimeMs: this.#lifetimeMs() };
    } catch (error) {
      if (!CodedError.is(error)) throw error;
      return error.retriable ? { reason: error.message } : failed(error.message);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#settled?.stopWatching();
    this.#settled?.uncount();
  }

  /** Throws THROTTLED when the user has all its connections. */
  #settle(principal: Principal): void {
    // The connection may have closed while its credentials were checked.
    if (this.#isClosed) return;
    const { access, quotas } = this.#surroundings.services;
    const uncount = this.#settled?.uncount ?? quotas.connect(principal);
    this.#settled?.stopWatching();
    this.#settled = { uncount, stopWatching: access.watch(principal, this.#listener) };
    this.#principal = principal;
  }

  #lifetimeMs(): number {
    const { expiresMs } = this.#principal;
    if (expiresMs === undefined) return 0;
    const leftMs = Math.floor(expiresMs - this.#surroundings.steadyTime.clock.wallMs());
    return Math.min(Math.max(1, leftMs), LIFETIME_MS_MAX);
  }
}

function outOfOrder(reason: string): Required<SaslFailure> {
  return { error: "ILLEGAL_SASL_STATE", reason };
}

function failed(reason: string): SaslFailure {
  return { error: "SASL_AUTHENTICATION_FAILED", reason };
}
