import { CodedError, type Time, type Timer } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { AnonymousAccess, type CallerNeed } from "./anonymous-access.ts";
import { KeptReplays } from "./kept-replays.ts";
import type { SpareMemory } from "./memory-budget.ts";
import { isOtherCluster, TokenClient } from "./token-client.ts";

const IDLE_MS = 60_000;
const SWEEP_MS = 10_000;

/**
 * The gateway's clients of the cluster: one for each token, and one for requests without a token.
 * A token gets a place only after the brokers have accepted it, so a wrong one displaces none.
 */
export class TokenClients {
  readonly #connect: (token: string | undefined) => Stratalog;
  readonly #time: Time;
  readonly #spare: SpareMemory;
  readonly #accepted = new Map<string | undefined, TokenClient>();
  readonly #loggingIn = new Map<string, { client: TokenClient; accepted: Promise<TokenClient> }>();
  readonly #anonymous: AnonymousAccess;
  #sweep: Timer | undefined;

  constructor(connect: (token: string | undefined) => Stratalog, time: Time, spare: SpareMemory) {
    this.#connect = connect;
    this.#time = time;
    this.#spare = spare;
    const mayWrite = () => this.use(undefined, (client) => client.mayWrite());
    this.#anonymous = new AnonymousAccess(mayWrite, time.clock);
    this.#closeIdleLater();
  }

  get count(): number {
    return this.#accepted.size;
  }

  /** Whether the brokers are known to accept a caller. */
  hasAccepted(token: string | undefined, need: CallerNeed): boolean {
    return token === undefined ? this.#anonymous.isKnownToMeet(need) : this.#accepted.has(token);
  }

  /** Asks the brokers about a caller. Rejects unless they accept it. */
  async check(token: string | undefined, need: CallerNeed): Promise<void> {
    await (token === undefined ? this.#anonymous.demand(need) : this.#admit(token));
  }

  /** Runs a request's work with the client of its token. */
  async use<T>(token: string | undefined, work: (client: TokenClient) => Promise<T>): Promise<T> {
    const client = this.#accepted.get(token) ?? (await this.#admit(token));
    client.useCount++;
    try {
      return await work(client);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      const isRevoked = error.code === "AUTHENTICATION_FAILED" && token !== undefined;
      if (isRevoked || isOtherCluster(error))
        this.#drop(token, client, isRevoked ? error : undefined);
      throw client.explain(error);
    } finally {
      client.useCount--;
      client.usedMs = this.#time.clock.monotonicMs();
    }
  }

  /** Closes all clients. The calls that are still running fail with `failure`. */
  async close(failure: CodedError): Promise<void> {
    this.#sweep?.cancel();
    const waiting = Array.from(this.#loggingIn.values(), ({ client }) => client);
    await Promise.all([...this.#accepted.values(), ...waiting].map((each) => each.close(failure)));
  }

  #admit(token: string | undefined): TokenClient | Promise<TokenClient> {
    const running = token === undefined ? undefined : this.#loggingIn.get(token);
    if (running !== undefined) return running.accepted;
    if (token !== undefined && this.#loggingIn.size >= GATEWAY_LIMITS.logInCount) {
      throw new CodedError("THROTTLED", "the gateway is checking too many new tokens: try again");
    }
    const kept = new KeptReplays(this.#time, this.#spare);
    const client = new TokenClient(this.#connect(token), this.#time.clock, kept);
    if (token === undefined) {
      this.#accepted.set(token, client);
      return client;
    }
    const accepted = this.#logIn(token, client).finally(() => this.#loggingIn.delete(token));
    this.#loggingIn.set(token, { client, accepted });
    return accepted;
  }

  async #logIn(token: string, client: TokenClient): Promise<TokenClient> {
    try {
      const { credential } = await client.access();
      // Brokers ignore a foreign token. The SDK refuses it too, but not while it is throttled.
      if (credential === "none" || credential === "certificate") {
        throw new CodedError("AUTHENTICATION_FAILED", "the token was not issued by this cluster");
      }
      this.#makeRoom();
    } catch (error) {
      void client.close();
      throw client.explain(CodedError.from(error));
    }
    client.usedMs = this.#time.clock.monotonicMs();
    this.#accepted.set(token, client);
    return client;
  }

  #makeRoom(): void {
    const { tokenCount } = GATEWAY_LIMITS;
    const withToken = [...this.#accepted].filter(([token]) => token !== undefined);
    if (withToken.length < tokenCount) return;
    const [oldest] = withToken
      .filter(([, { useCount }]) => useCount === 0)
      .toSorted(([, a], [, b]) => a.usedMs - b.usedMs);
    if (oldest !== undefined) return this.#drop(...oldest);
    const advice = "use one token for each service, or more gateways";
    throw new CodedError("THROTTLED", `the gateway has ${tokenCount} tokens in use: ${advice}`);
  }

  #drop(token: string | undefined, client: TokenClient, failure?: CodedError): void {
    if (this.#accepted.get(token) === client) this.#accepted.delete(token);
    void client.close(failure);
  }

  #closeIdleLater(): void {
    this.#sweep = this.#time.timers.after(SWEEP_MS, () => {
      const nowMs = this.#time.clock.monotonicMs();
      for (const [token, client] of this.#accepted) {
        if (client.useCount === 0 && nowMs - client.usedMs >= IDLE_MS) this.#drop(token, client);
      }
      this.#closeIdleLater();
    });
  }
}
