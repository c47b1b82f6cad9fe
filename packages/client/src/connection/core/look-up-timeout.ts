/** Brokers answer a look-up from memory, and failover waits for it, so the timeout is short. */
const TIMEOUT_MS_MIN = 300;
/** The timeout is this many times as long as a recent answer took. */
const MARGIN = 3;
/** A slow answer counts half after this time, so that it does not delay a later failover. */
const HALF_LIFE_MS = 60_000;

/** The first timeout of a look-up. It follows recent answers, so a slow broker is asked once. */
export class LookUpTimeout {
  #answerMs = 0;
  #notedMs = 0;

  ms(nowMs: number): number {
    return Math.max(TIMEOUT_MS_MIN, Math.ceil(MARGIN * this.#recentMs(nowMs)));
  }

  noteAnswer(askedMs: number, nowMs: number): void {
    this.#answerMs = Math.max(nowMs - askedMs, this.#recentMs(nowMs) / 2);
    this.#notedMs = nowMs;
  }

  #recentMs(nowMs: number): number {
    return this.#answerMs / 2 ** (Math.max(0, nowMs - this.#notedMs) / HALF_LIFE_MS);
  }
}
