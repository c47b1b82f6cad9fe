import { MESSAGE_PREFIX_BYTES } from "./message-parts.ts";

const BLOCK_BYTES = 16 * 1024;

/** What becomes of a stream's messages. */
export interface GrpcMessagesOptions {
  /**
   * Called with a message's prefix, and throws to refuse the message. "whole" allocates all of its
   * memory now. "in-blocks" allocates it as the bytes arrive, which costs a further copy.
   */
  readonly admit: (sizeBytes: number, isCompressed: boolean) => "whole" | "in-blocks";
  /** Gets a message with its prefix, in memory that it may keep. */
  readonly onMessage: (framed: Buffer) => void;
}

/**
 * Splits the bytes of a gRPC stream into messages. It copies each piece as it arrives, so the
 * caller may reuse the memory of the pieces.
 */
export class GrpcMessages {
  readonly #options: GrpcMessagesOptions;
  readonly #prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES);
  readonly #fullBlocks: Buffer[] = [];
  /** What the next bytes fill: the prefix, a whole message or a block of one. */
  #target: Buffer = this.#prefix;
  #filledBytes = 0;

  constructor(options: GrpcMessagesOptions) {
    this.#options = options;
  }

  /** The bytes of the incomplete message that have arrived. */
  get receivedBytes(): number {
    return this.#fullBlocks.length * BLOCK_BYTES + this.#filledBytes;
  }

  /** The memory that is allocated for bytes which have not arrived yet. */
  get reservedBytes(): number {
    return this.#target === this.#prefix ? 0 : this.#target.length - this.#filledBytes;
  }

  /** Adds the next bytes. Must not be called again after it has thrown. */
  push(chunk: Buffer): void {
    for (let at = 0; ;) {
      const copiedBytes = chunk.copy(this.#target, this.#filledBytes, at);
      at += copiedBytes;
      this.#filledBytes += copiedBytes;
      if (this.#filledBytes < this.#target.length) return;
      const restBytes = MESSAGE_PREFIX_BYTES + this.#prefix.readUInt32BE(1) - this.receivedBytes;
      if (this.#target === this.#prefix) this.#begin(restBytes);
      else if (restBytes > 0) this.#addBlock(restBytes);
      else this.#finish();
    }
  }

  #begin(sizeBytes: number): void {
    const isWhole = this.#options.admit(sizeBytes, this.#prefix[0] !== 0) === "whole";
    const framedBytes = MESSAGE_PREFIX_BYTES + sizeBytes;
    this.#target = Buffer.allocUnsafe(isWhole ? framedBytes : Math.min(framedBytes, BLOCK_BYTES));
    this.#target.set(this.#prefix);
  }

  #addBlock(restBytes: number): void {
    this.#fullBlocks.push(this.#target);
    this.#target = Buffer.allocUnsafe(Math.min(restBytes, BLOCK_BYTES));
    this.#filledBytes = 0;
  }

  #finish(): void {
    const last = this.#target;
    this.#target = this.#prefix;
    this.#filledBytes = 0;
    const isJoined = this.#fullBlocks.length > 0;
    this.#options.onMessage(isJoined ? Buffer.concat([...this.#fullBlocks.splice(0), last]) : last);
  }
}
