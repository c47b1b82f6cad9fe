import type { Timer } from "@stratalog/base";
import type { ClientEnvironment } from "../ports/environment.ts";

const TICK_MS = 100;
/** A tick that is this late means that the event loop was blocked. */
const LATE_MS = 200;

/** What a watch needs of its owner. */
export interface BlockListener {
  /** Whether a handler is running, and so may still block the event loop. */
  isBusy(): boolean;
  onBlocked(): void;
}

/** Notices that handlers block the event loop. Its timer only runs while they are at work. */
export class BlockWatch {
  readonly #environment: ClientEnvironment;
  readonly #listener: BlockListener;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(environment: ClientEnvironment, listener: BlockListener) {
    this.#environment = environment;
    this.#listener = listener;
  }

  /** Must be called before each call of a handler. */
  watch(): void {
    if (this.#timer === undefined && !this.#isStopped) this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    const { clock, timers } = this.#environment;
    const dueMs = clock.monotonicMs() + TICK_MS;
    this.#timer = timers.after(TICK_MS, () => {
      this.#timer = undefined;
      if (clock.monotonicMs() - dueMs >= LATE_MS) this.#listener.onBlocked();
      if (this.#listener.isBusy()) this.watch();
    });
  }
}
