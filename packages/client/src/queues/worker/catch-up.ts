/** Ticks for which handlers wait for the brokers' answers after the event loop was blocked. */
const TICKS_MAX = 10;

/**
 * Holds handlers back after the event loop was blocked, until renewals and outcomes have reached
 * the brokers. That takes several turns of the event loop. If a handler computed for long in each
 * of them, locks would run out although no single computation lasts as long as a lock.
 */
export class CatchUp {
  /** Undefined while handlers may run. */
  sinceMs: number | undefined;
  #leftTicks = 0;
  #turn: PromiseWithResolvers<void> | undefined;

  /** Whether a running handler may be waiting for `nextTurn`. */
  get isAwaited(): boolean {
    return this.#turn !== undefined;
  }

  begin(nowMs: number): void {
    this.sinceMs = nowMs;
    this.#leftTicks = TICKS_MAX;
  }

  end(): void {
    this.sinceMs = undefined;
  }

  /** Returns true if this tick has ended the wait, because the brokers take too long. */
  tick(): boolean {
    if (this.sinceMs === undefined || this.#leftTicks-- > 0) return false;
    this.end();
    return true;
  }

  /** Resolves at the first `endTurn` at which handlers may run. */
  nextTurn(): Promise<void> {
    return (this.#turn ??= Promise.withResolvers<void>()).promise;
  }

  endTurn(): void {
    if (this.sinceMs !== undefined) return;
    this.#turn?.resolve();
    this.#turn = undefined;
  }
}
