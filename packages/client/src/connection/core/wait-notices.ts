interface Wait {
  sinceMs: number;
  /** Time of the latest attempt. */
  lastMs: number;
  loggedMs: number;
}

/** Shorter waits are not logged. */
const LOG_AFTER_MS = 2_000;
/** Time between two log lines about the same wait. */
const REPEAT_MS = 300_000;
/** A wait with no attempt for this long is over: retries never pause as long. */
const PAUSE_MS_MAX = 15_000;
const CAUSES_MAX = 1_000;

/**
 * Decides when the client logs what it waits for: after two seconds, once for each cause, and again
 * every five minutes.
 */
export class WaitNotices {
  readonly #waits = new Map<string, Wait>();

  /**
   * Notes an attempt that still waits for `cause`, since `sinceMs` or since the first call. Returns
   * whether to log it now.
   */
  isDue(cause: string, nowMs: number, sinceMs = nowMs): boolean {
    const wait = this.#current(cause, nowMs);
    wait.lastMs = nowMs;
    wait.sinceMs = Math.min(wait.sinceMs, sinceMs);
    if (nowMs - wait.sinceMs < LOG_AFTER_MS || nowMs - wait.loggedMs < REPEAT_MS) return false;
    wait.loggedMs = nowMs;
    return true;
  }

  /** Ends a wait; the next one for the same cause starts a new one. */
  end(cause: string): void {
    if (this.#waits.size > 0) this.#waits.delete(cause);
  }

  #current(cause: string, nowMs: number): Wait {
    const known = this.#waits.get(cause);
    if (known !== undefined && nowMs - known.lastMs <= PAUSE_MS_MAX) return known;
    if (this.#waits.size >= CAUSES_MAX) this.#waits.clear();
    const wait = { sinceMs: nowMs, lastMs: nowMs, loggedMs: Number.NEGATIVE_INFINITY };
    this.#waits.set(cause, wait);
    return wait;
  }
}
