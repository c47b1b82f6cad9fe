import { CodedError } from "@stratalog/base";
import { MESSAGE_PREFIX_BYTES } from "@stratalog/protocol";

const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Splits the bytes of a gRPC stream into messages. Each is copied once, as its pieces arrive, into
 * memory of its size, which the sink may keep.
 *
 * Invariant: buffers less than one message of the greatest length.
 */
export class GrpcMessages {
  readonly #sink: (message: Buffer) => void;
  readonly #prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES);
  /** What the next bytes fill: the prefix or a message. */
  #target: Buffer = this.#prefix;
  #filledBytes = 0;

  constructor(sink: (message: Buffer) => void) {
    this.#sink = sink;
  }

  /**
   * Adds the next bytes. Throws INTERNAL for a compressed or too large message, which no broker
   * sends.
   */
  push(chunk: Buffer): void {
    for (let at = 0; ; ) {
      const target = this.#target;
      const copiedBytes = chunk.copy(target, this.#filledBytes, at);
      at += copiedBytes;
      this.#filledBytes += copiedBytes;
      if (this.#filledBytes < target.length) return;
      this.#filledBytes = 0;
      this.#target = target === this.#prefix ? this.#allocate() : this.#prefix;
      if (target !== this.#prefix) this.#sink(target);
    }
  }

  #allocate(): Buffer {
    const sizeBytes = this.#prefix.readUInt32BE(1);
    if (this.#prefix[0] !== 0 || sizeBytes > MESSAGE_BYTES_MAX) {
      throw new CodedError(
        "INTERNAL",
        `a response of ${sizeBytes} bytes is too large, or is compressed`,
      );
    }
    return Buffer.allocUnsafe(sizeBytes);
  }
}
