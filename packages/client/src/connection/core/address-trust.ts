/** How long a confirmation lasts without a socket: enough for the calls that waited to connect. */
const UNCONNECTED_MS = 5_000;

/**
 * Whether an address is known to lead to the client's cluster. Another process can take over an
 * address only after the broker has left it, so a confirmation lasts while a socket stays open.
 */
export class AddressTrust {
  readonly #sockets = new Set<object>();
  #confirmedMs: number | undefined;

  /** Open sockets do not vouch for a new one, because a host name may point elsewhere by now. */
  holds(nowMs: number, isForNewSocket = false): boolean {
    if (this.#confirmedMs === undefined) return false;
    return (
      (this.#sockets.size > 0 && !isForNewSocket) || nowMs - this.#confirmedMs < UNCONNECTED_MS
    );
  }

  confirm(nowMs: number): void {
    this.#confirmedMs = nowMs;
  }

  revoke(): void {
    this.#confirmedMs = undefined;
  }

  noteOpened(socket: object, nowMs: number): void {
    if (!this.holds(nowMs)) this.revoke();
    this.#sockets.add(socket);
  }

  noteClosed(socket: object): void {
    if (this.#sockets.delete(socket) && this.#sockets.size === 0) this.revoke();
  }

  noteFailedCall(): void {
    if (this.#sockets.size === 0) this.revoke();
  }
}
