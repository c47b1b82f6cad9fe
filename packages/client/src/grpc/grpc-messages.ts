import { CodedError } from "@stratalog/base";
import { MESSAGE_PREFIX_BYTES } from "@stratalog/protocol";

const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Splits the bytes of a gRPC stream into messages. Designed for small answers.
 *
 * Invariant: buffers less than one message of the greatest length.
 */
export class GrpcMessages {
  readonly #sink: (message: Buffer) => void;
  #rest: Buffer = Buffer.alloc(0);

  constructor(sink: (message: Buffer) => void) {
    this.#sink = sink;
  }

  /**
   * Adds the next bytes. Throws INTERNAL for a compressed or too large message, which no broker
   * sends.
   */
  push(chunk: Buffer): void {
    let bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (bytes.length >= MESSAGE_PREFIX_BYTES) {
      const sizeBytes = bytes.readUInt32BE(1);
      if (bytes[0] !== 0 || sizeBytes > MESSAGE_BYTES_MAX) {
        throw new CodedError("INTERNAL", `an answer of ${sizeBytes} bytes, or a compressed one`);
      }
      const end = MESSAGE_PREFIX_BYTES + sizeBytes;
      if (bytes.length < end) break;
      this.#sink(bytes.subarray(MESSAGE_PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
    }
    this.#rest = bytes;
  }
}
