/** The largest request, and what an operator knows that limit as. */
interface FrameLimit {
  readonly maxBytes: number;
  readonly name: string;
}

const LENGTH_BYTES = 4;
/** Requests up to this size use Node's shared buffer pool, which is cheaper than allocating. */
const SHARED_BYTES_MAX = 2_048;
const NO_FRAME = Buffer.alloc(0);

/**
 * Cuts a client's bytes into frames: requests, each behind a length of four bytes. A frame is
 * copied out of the socket's chunks, because its records stay in memory after it is answered.
 */
export class FrameSplitter {
  readonly #limit: () => FrameLimit;
  readonly #onFrame: (frame: Uint8Array) => void;
  readonly #length = Buffer.alloc(LENGTH_BYTES);
  #lengthBytes = 0;
  #frame = NO_FRAME;
  #frameBytes = 0;

  constructor(options: {
    /** Asked at the start of each frame. */
    readonly limit: () => FrameLimit;
    readonly onFrame: (frame: Uint8Array) => void;
  }) {
    this.#limit = options.limit;
    this.#onFrame = options.onFrame;
  }

  /**
   * Received bytes of the incomplete request. Its announced size does not count, or four bytes on
   * each of a few connections could use up the budget of all clients.
   */
  get heldBytes(): number {
    return this.#lengthBytes + this.#frameBytes;
  }

  /**
   * Calls `onFrame` for each completed request. Returns what the client sent in place of one, if
   * anything; then reading must stop.
   */
  push(chunk: Buffer): string | undefined {
    let position = 0;
    while (position < chunk.length) {
      if (this.#lengthBytes < LENGTH_BYTES) {
        const copied = chunk.copy(this.#length, this.#lengthBytes, position);
        this.#lengthBytes += copied;
        position += copied;
        if (this.#lengthBytes < LENGTH_BYTES) return undefined;
        const size = this.#length.readInt32BE(0);
        const limit = this.#limit();
        if (size < 0 || size > limit.maxBytes) return problemOf(this.#length, limit);
        this.#frame =
          size <= SHARED_BYTES_MAX ? Buffer.allocUnsafe(size) : Buffer.allocUnsafeSlow(size);
      }
      const copied = chunk.copy(this.#frame, this.#frameBytes, position);
      this.#frameBytes += copied;
      position += copied;
      if (this.#frameBytes < this.#frame.length) return undefined;
      const frame = this.#frame;
      // An idle connection must not keep its last request in memory, where no limit counts it.
      this.#frame = NO_FRAME;
      this.#lengthBytes = 0;
      this.#frameBytes = 0;
      this.#onFrame(frame);
    }
    return undefined;
  }
}

/** Guesses the client's protocol from an invalid length. A TLS handshake begins with 0x16 0x03. */
function problemOf(start: Buffer, { maxBytes, name }: FrameLimit): string {
  if (start[0] === 0x16 && start[1] === 0x03) return "TLS";
  if (/^[A-Z]{2,4} ?$/.test(start.toString("latin1"))) return "HTTP";
  return `a request that is too large: ${start.readUInt32BE(0)} bytes, and ${name} is ${maxBytes}`;
}
