import type { CallGuard } from "../sockets/call-guard.ts";

/**
 * Counts the requests of one connection against the memory limits. The guard has two accounts for
 * them. "Request bytes" wait for the client, which is disconnected as stalled when it takes too
 * long. "State bytes" wait for the broker, without a time limit.
 */
export class RequestMemory {
  readonly #guard: CallGuard;
  #unansweredBytes = 0;
  /** What has arrived of the next request. */
  #partialBytes = 0;
  #isPaused = false;

  constructor(guard: CallGuard) {
    this.#guard = guard;
  }

  /** Size of the whole requests that have no answer yet. */
  get unansweredBytes(): number {
    return this.#unansweredBytes;
  }

  addRequest(bytes: number): void {
    this.#unansweredBytes += bytes;
  }

  removeRequest(bytes: number): void {
    this.#unansweredBytes -= bytes;
    this.#reportState();
  }

  /** Ends a read from the socket. Returns whether there is room for the incomplete request. */
  endRead(partialBytes: number): boolean {
    this.#partialBytes = partialBytes;
    const hasRoom = this.#guard.setRequestBytes(partialBytes);
    this.#reportState();
    return hasRoom;
  }

  /** While the broker does not read, an incomplete request waits for the broker. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#guard.setRequestBytes(isPaused ? 0 : this.#partialBytes);
    this.#reportState();
  }

  #reportState(): void {
    this.#guard.setStateBytes(this.#unansweredBytes + (this.#isPaused ? this.#partialBytes : 0));
  }
}
