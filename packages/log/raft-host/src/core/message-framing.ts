import { assert } from "@stratalog/base";
import { MalformedMessageError } from "./malformed-message.ts";

/**
 * Messages on a peer connection, after its handshake, one after the other:
 *
 * | bytes | field                                                  |
 * | ----- | ------------------------------------------------------ |
 * | 4     | length of kind and payload, big-endian                 |
 * | 1     | kind: 0 for the link's own ping, else a PEER_MESSAGE   |
 * | n     | payload                                                |
 */

/** Bytes before a message's payload. */
export const MESSAGE_HEADER_BYTES = 5;
/** Kind of the link's own ping. */
export const PING_KIND = 0;

const LENGTH_BYTES = 4;
/** Size of the buffer for small messages and the beginnings of large ones. It is reused. */
const SCRATCH_BYTES = 64 * 1024;
/** Default of `claimBytesMax`. It exceeds any usual batch, so most messages need one allocation. */
const CLAIM_BYTES_MAX = 1024 * 1024 + SCRATCH_BYTES;

/** Receives one whole message. The assembler never touches the payload again. */
export type MessageSink = (kind: number, payload: Uint8Array) => void;

/** Allocates memory that need not be zeroed. */
export type Allocate = (sizeBytes: number) => Uint8Array;

/**
 * Cuts a stream of bytes into messages. The caller reads into `target` and then calls `filled`. A
 * large message is read directly into its own memory of exactly its size: its bytes are never
 * joined, and no neighbour keeps them alive.
 *
 * Invariant: the memory is at most the scratch buffer, `claimBytesMax`, and twice the received
 * bytes of the current message. A claimed length alone allocates no more.
 */
export class MessageAssembler {
  /** Limit of a message's first allocation, when its size is only the sender's claim. */
  claimBytesMax = CLAIM_BYTES_MAX;
  readonly #bytesMax: number;
  readonly #sink: MessageSink;
  readonly #allocate: Allocate;
  /** Allocated with the first read: a connection has none before its handshake. */
  #scratch: Uint8Array | undefined;
  #scratchFilled = 0;
  /** The current message, header included, when it is too large for the scratch buffer. */
  #message: Uint8Array | undefined;
  #messageFilled = 0;
  #messageBytes = 0;

  constructor(
    bytesMax: number,
    sink: MessageSink,
    allocate: Allocate = (sizeBytes) => new Uint8Array(sizeBytes),
  ) {
    this.#bytesMax = bytesMax;
    this.#sink = sink;
    this.#allocate = allocate;
  }

  /** Where the next bytes of the stream belong; never empty, and valid until the next call. */
  get target(): Uint8Array {
    if (this.#message !== undefined) return this.#message.subarray(this.#messageFilled);
    this.#scratch ??= new Uint8Array(SCRATCH_BYTES);
    return this.#scratchFilled === 0 ? this.#scratch : this.#scratch.subarray(this.#scratchFilled);
  }

  /**
   * The caller read `count` bytes into `target`: emits the complete messages. Throws
   * MalformedMessageError for a length out of bounds, and the errors of the sink. The stream must
   * not be used after an error.
   */
  filled(count: number): void {
    if (this.#message === undefined) {
      this.#fillScratch(count);
      return;
    }
    this.#messageFilled += count;
    if (this.#messageFilled < this.#message.length) return;
    if (this.#messageFilled < this.#messageBytes) {
      this.#message = this.#copied(this.#message, this.#messageFilled * 2);
      return;
    }
    const message = this.#message;
    this.#message = undefined;
    this.#emit(message);
  }

  /**
   * Emits the complete messages of the scratch buffer. An incomplete message that is larger than
   * the buffer gets its own memory.
   */
  #fillScratch(count: number): void {
    const scratch = this.#scratch;
    assert(scratch !== undefined, "bytes were read into no target");
    const end = this.#scratchFilled + count;
    // Reset first, because a bad length or the sink may throw below.
    this.#scratchFilled = 0;
    let position = 0;
    while (end - position >= LENGTH_BYTES) {
      const total = LENGTH_BYTES + this.#checkedLength(scratch, position);
      if (total > end - position) {
        if (total <= SCRATCH_BYTES) break;
        const begun = scratch.subarray(position, end);
        this.#messageBytes = total;
        this.#messageFilled = begun.length;
        this.#message = this.#copied(begun, this.claimBytesMax);
        position = end;
        break;
      }
      this.#emit(this.#copied(scratch.subarray(position, position + total), total, total));
      position += total;
    }
    if (position < end) scratch.copyWithin(0, position, end);
    this.#scratchFilled = end - position;
  }

  /** Copies `begun` into new memory of `wantedBytes`, or of the message's size if that is less. */
  #copied(begun: Uint8Array, wantedBytes: number, totalBytes = this.#messageBytes): Uint8Array {
    const memory = this.#allocate(Math.min(totalBytes, wantedBytes));
    memory.set(begun);
    return memory;
  }

  #checkedLength(bytes: Uint8Array, position: number): number {
    const high = (bytes[position] ?? 0) * 0x1_00_00_00 + (bytes[position + 1] ?? 0) * 0x1_00_00;
    const length = high + (bytes[position + 2] ?? 0) * 0x1_00 + (bytes[position + 3] ?? 0);
    if (length < 1 || length > this.#bytesMax) {
      throw new MalformedMessageError(`peer message of ${length} bytes`);
    }
    return length;
  }

  #emit(message: Uint8Array): void {
    this.#sink(message[LENGTH_BYTES] ?? 0, message.subarray(MESSAGE_HEADER_BYTES));
  }
}

/**
 * Parts up to this size are copied together: one larger write costs less than several small ones.
 */
const COPIED_BYTES_MAX = 2048;
const SLAB_BYTES = 64 * 1024;

/**
 * Collects messages for one vectored write. Headers and small parts share slabs; large parts are
 * passed on uncopied. Slabs are append-only: bytes that were taken do not change until the write
 * has completed.
 */
export class MessageBatch {
  #chunks: Uint8Array[] = [];
  /** Headers and small parts, one after the other. */
  #slab = new Uint8Array(0);
  /** The run, from here to `#runEnd`, is the part of the slab that is not in `#chunks` yet. */
  #runStart = 0;
  #runEnd = 0;
  #sizeBytes = 0;

  /** Bytes collected since the last `take`. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Adds one message; `payloadBytes` is the sum of its parts. */
  add(kind: number, parts: readonly Uint8Array[], payloadBytes: number): void {
    this.#reserve(MESSAGE_HEADER_BYTES);
    const length = payloadBytes + 1;
    this.#slab[this.#runEnd++] = length >>> 24;
    this.#slab[this.#runEnd++] = (length >>> 16) & 0xff;
    this.#slab[this.#runEnd++] = (length >>> 8) & 0xff;
    this.#slab[this.#runEnd++] = length & 0xff;
    this.#slab[this.#runEnd++] = kind;
    for (const part of parts) this.#addPart(part);
    this.#sizeBytes += MESSAGE_HEADER_BYTES + payloadBytes;
  }

  /** The collected bytes, in order. */
  take(): Uint8Array[] {
    this.#closeRun();
    const chunks = this.#chunks;
    this.#chunks = [];
    this.#sizeBytes = 0;
    return chunks;
  }

  #addPart(part: Uint8Array): void {
    if (part.length > COPIED_BYTES_MAX) {
      this.#closeRun();
      this.#chunks.push(part);
      return;
    }
    this.#reserve(part.length);
    this.#slab.set(part, this.#runEnd);
    this.#runEnd += part.length;
  }

  #reserve(count: number): void {
    if (this.#runEnd + count <= this.#slab.length) return;
    this.#closeRun();
    this.#slab = new Uint8Array(SLAB_BYTES);
    this.#runStart = 0;
    this.#runEnd = 0;
  }

  #closeRun(): void {
    if (this.#runEnd > this.#runStart) {
      this.#chunks.push(this.#slab.subarray(this.#runStart, this.#runEnd));
    }
    this.#runStart = this.#runEnd;
  }
}
