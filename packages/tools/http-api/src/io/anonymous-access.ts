import { type Clock, CodedError } from "@stratalog/base";

/** What a caller must be allowed before its request gets memory: anything at all, or some write. */
export type CallerNeed = "connect" | "write";

/** After this time, the next request has the brokers asked again. */
const REFRESH_MS = 5_000;

/**
 * What the brokers allow callers without a token. It decides only who gets memory: the brokers
 * still check each call. A refusal is never remembered, so a new permission works at once.
 */
export class AnonymousAccess {
  readonly #mayWrite: () => Promise<boolean>;
  readonly #clock: Clock;
  #allowed: "nothing" | CallerNeed = "nothing";
  #askedMs = 0;
  #asking: Promise<void> | undefined;

  /** `mayWrite` asks the brokers, and rejects with AUTHENTICATION_FAILED if they allow nothing. */
  constructor(mayWrite: () => Promise<boolean>, clock: Clock) {
    this.#mayWrite = mayWrite;
    this.#clock = clock;
  }

  /** An old answer counts until the new one is there, so that no request waits for the refresh. */
  isKnownToMeet(need: CallerNeed): boolean {
    if (!this.#meets(need)) return false;
    // The request's own call reports a failure of the cluster.
    if (this.#clock.monotonicMs() - this.#askedMs > REFRESH_MS) this.#ask().catch(() => {});
    return true;
  }

  /** Asks the brokers, and rejects unless the need is met. */
  async demand(need: CallerNeed): Promise<void> {
    await this.#ask();
    if (this.#meets(need)) return;
    const message = "the user anonymous may not write to any topic: send a token";
    throw new CodedError("ACCESS_DENIED", message);
  }

  #meets(need: CallerNeed): boolean {
    return this.#allowed === need || this.#allowed === "write";
  }

  #ask(): Promise<void> {
    this.#askedMs = this.#clock.monotonicMs();
    this.#asking ??= this.#learn().finally(() => (this.#asking = undefined));
    return this.#asking;
  }

  async #learn(): Promise<void> {
    try {
      this.#allowed = (await this.#mayWrite()) ? "write" : "connect";
    } catch (error) {
      if (CodedError.from(error).code === "AUTHENTICATION_FAILED") this.#allowed = "nothing";
      throw error;
    }
  }
}
