import { CodedError } from "@stratalog/base";
import type { Verifier } from "../core/verifier.ts";
import { hmac, isSameSecret } from "./digests.ts";
import { matchesPassword } from "./stored-password.ts";

/** Passwords that may wait for their check: a few seconds of work. */
const WAITING_MAX = 256;
const WAITING_PER_ADDRESS_MAX = 16;

/**
 * Checks the passwords that SASL PLAIN sends. It hashes one at a time, because the log's writes use
 * the same pool of threads. A password that has matched is recognised without hashing it again.
 */
export class PlainPasswords {
  /** A keyed digest of the password that matched each verifier. */
  readonly #matched = new WeakMap<Verifier, Uint8Array>();
  #lastCheck: Promise<unknown> = Promise.resolve();
  /** The addresses of the passwords that wait, in order. */
  readonly #waiting: string[] = [];

  /** Rejects with THROTTLED when too many passwords wait. */
  async matches(verifier: Verifier, password: string, peer: string): Promise<boolean> {
    const mark = hmac("SHA-256", verifier.serverKey, password);
    const isKnown = (): boolean => isSameSecret(this.#matched.get(verifier) ?? "", mark);
    if (isKnown()) return true;
    const ofPeer = this.#waiting.filter((address) => address === peer);
    if (this.#waiting.length >= WAITING_MAX || ofPeer.length >= WAITING_PER_ADDRESS_MAX) {
      throw new CodedError(
        "THROTTLED",
        "too many clients are authenticating with PLAIN at once; try again",
      );
    }
    this.#waiting.push(peer);
    const check = this.#lastCheck.then(async () => {
      const isRight = isKnown() || (await matchesPassword(verifier, password));
      if (isRight) this.#matched.set(verifier, mark);
      return isRight;
    });
    this.#lastCheck = Promise.allSettled([check]).then(() => this.#waiting.shift());
    return await check;
  }
}
