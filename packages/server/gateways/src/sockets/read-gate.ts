/**
 * Pauses the reading of a call's messages. `pause()` of a stream is not enough: its buffer would
 * still take sixteen messages of any size. An unread message stays in HTTP/2's window.
 */
export class ReadGate {
  readonly #onResume: () => void;
  #isOpen = true;
  /** The read that waits for the gate to open. */
  #held: (() => void) | undefined;

  /** `onResume` is called before a read that had to wait. */
  constructor(onResume: () => void) {
    this.#onResume = onResume;
  }

  /** Whether a read waits, so that the client's bytes cannot arrive. */
  get isHolding(): boolean {
    return this.#held !== undefined;
  }

  /** Allows or pauses reading. */
  set(isOpen: boolean): void {
    this.#isOpen = isOpen;
    const held = this.#held;
    if (!isOpen || held === undefined) return;
    this.#held = undefined;
    this.#onResume();
    held();
  }

  /** Reads now, or when the gate opens. grpc-js requests one message at a time. */
  pass(read: () => void): void {
    if (this.#isOpen) read();
    else this.#held = read;
  }
}
