import { PIECE_BYTES_MAX } from "./copy-calls.ts";

const FIRST_BYTES = 256 * 1024;
const MIN_BYTES = 16 * 1024;
/** A piece that took less lets the next ones grow; one that took more makes them shrink. */
const QUICK_MS = 1_000;
const SLOW_MS = 5_000;

/**
 * The largest piece that a copy asks for, fitted to its link. Pieces queue behind each other, and
 * one that has timed out is still sent. On a slow link large pieces would all arrive too late.
 */
export class PieceLimit {
  #bytes = FIRST_BYTES;

  get bytes(): number {
    return this.#bytes;
  }

  /** Takes the time from the request of a piece to its arrival or failure. */
  ended(sizeBytes: number, elapsedMs: number): void {
    if (elapsedMs > SLOW_MS) {
      this.#bytes = Math.max(MIN_BYTES, Math.min(this.#bytes, Math.ceil(sizeBytes / 2)));
    } else if (elapsedMs < QUICK_MS && sizeBytes >= this.#bytes) {
      this.#bytes = Math.min(PIECE_BYTES_MAX, 2 * this.#bytes);
    }
  }
}
