import type { Clock } from "@stratalog/base";
import type { Principal } from "./principal.ts";

const WINDOW_MS = 60_000;
/** Failures in a window that cause no delay. */
const FREE_FAILURES = 10;
const DELAY_MS = 1_000;
/** A window with more addresses and names than this delays every login. */
const KEYS_MAX = 10_000;

/**
 * Slows the guessing of passwords, by address and by name. It never locks a user out, because any
 * client could then do that to any user.
 */
export class FailedLogIns {
  readonly #clock: Clock;
  readonly #counts = new Map<string, number>();
  #windowStartMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Notes an attempt, and returns how long its answer must wait. A right password waits as long as
   * a wrong one: otherwise silence would be the answer.
   */
  note({ peer, user }: Principal, isRight: boolean): number {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowStartMs >= WINDOW_MS) {
      this.#windowStartMs = nowMs;
      this.#counts.clear();
    }
    if (this.#counts.size >= KEYS_MAX) return DELAY_MS;
    let delayMs = 0;
    for (const key of [`address ${peer}`, `user ${user}`]) {
      const count = this.#counts.get(key) ?? 0;
      if (count >= FREE_FAILURES) delayMs = DELAY_MS;
      if (!isRight) this.#counts.set(key, count + 1);
    }
    return delayMs;
  }
}
