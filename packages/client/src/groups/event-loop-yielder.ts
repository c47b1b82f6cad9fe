import type { ClientEnvironment } from "../ports/environment.ts";

const BUSY_MS = 500;

/**
 * Lets timers and sockets run between records. Without it, handlers that each block the event loop
 * for a short time would together block it for so long that no heartbeat is sent.
 */
export class EventLoopYielder {
  readonly #environment: ClientEnvironment;
  readonly #caughtUp: () => Promise<void>;
  #lastMs: number;

  /** `caughtUp` waits for an answer of the group's coordinator, unless one came recently. */
  constructor(environment: ClientEnvironment, caughtUp: () => Promise<void>) {
    this.#environment = environment;
    this.#caughtUp = caughtUp;
    this.#lastMs = environment.clock.monotonicMs();
  }

  /** Whether timers and sockets may not have run for half a second. */
  get isDue(): boolean {
    return this.isDueAt(this.#environment.clock.monotonicMs());
  }

  /** Like `isDue`, for a caller that has just read the monotonic clock. */
  isDueAt(nowMs: number): boolean {
    return nowMs - this.#lastMs >= BUSY_MS;
  }

  /** Notes that timers and sockets have just run. */
  noteTurn(): void {
    this.#lastMs = this.#environment.clock.monotonicMs();
  }

  /**
   * Lets due timers run, so that a heartbeat is sent. Then awaits `caughtUp`, because the group may
   * have removed this member while the event loop was blocked.
   */
  async yield(): Promise<void> {
    const { timers } = this.#environment;
    await new Promise<void>((resolve) => {
      timers.after(0, () => timers.endOfTurn(resolve));
    });
    await this.#caughtUp();
    this.noteTurn();
  }
}
