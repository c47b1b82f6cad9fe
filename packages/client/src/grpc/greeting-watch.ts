import { sleep, type Time } from "@stratalog/base";
import { NEVER_GREETED } from "../connection/core/unreachable-error.ts";

interface NewSocket {
  readonly bytesRead: number;
  readonly destroyed: boolean;
  destroy(error: Error): void;
}

/** How long a new socket may be silent before the probe, and again after it. */
const GREETING_MS = 500;
const PROBE_TIMES = 4;
/** How long an address is taken to have a frozen broker behind it, after a probe has shown that. */
const FROZEN_MS = 5_000;

/**
 * Closes a new socket that has not received a byte although a later one has. A load balancer has
 * then given it to a frozen broker. The next sockets to that address need no probe, which would
 * use up the balancer's choice of a working broker each time.
 */
export class GreetingWatch {
  readonly #time: Time;
  /** The extra time that a socket gets instead of a probe, for each address with a frozen broker. */
  readonly #extraMs = new Map<string, number>();

  constructor(time: Time) {
    this.#time = time;
  }

  async watch(address: string, socket: NewSocket, probe: () => Promise<boolean>): Promise<void> {
    const { clock, timers } = this.#time;
    const extraMs = this.#extraMs.get(address);
    if (!(await this.#staysSilent(socket, GREETING_MS + (extraMs ?? 0)))) return;
    if (extraMs === undefined) {
      const startMs = clock.monotonicMs();
      const responds = await probe();
      const tookMs = clock.monotonicMs() - startMs;
      if (!responds || !(await this.#staysSilent(socket, GREETING_MS))) return;
      // On a busy machine, a handshake can take several times as long as the one before it.
      this.#extraMs.set(address, Math.min(PROBE_TIMES * tookMs, tookMs + GREETING_MS));
      timers.after(FROZEN_MS, () => this.#extraMs.delete(address));
    }
    socket.destroy(new Error(NEVER_GREETED));
  }

  async #staysSilent(socket: NewSocket, durationMs: number): Promise<boolean> {
    const { timers } = this.#time;
    await sleep(timers, durationMs);
    // After a blocked event loop, timers fire before the bytes that came meanwhile are read.
    await new Promise<void>((resolve) => {
      timers.endOfTurn(resolve);
    });
    return !socket.destroyed && socket.bytesRead === 0;
  }
}
