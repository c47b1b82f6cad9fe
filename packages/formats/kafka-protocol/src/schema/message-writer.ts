/** Byte arrays of at least this size are sent without a copy; smaller ones are cheaper to copy. */
const REFERENCE_BYTES_MIN = 4_096;
const BUFFER_BYTES_MIN = 512;
const BUFFER_BYTES_MAX = 65_536;
const TWO_32 = 2 ** 32;

/**
 * Writes the primitive values of one message. The result is a list of pieces, so that stored
 * batches are sent without a copy.
 */
export class MessageWriter {
  readonly #pieces: Uint8Array[] = [];
  #buffer = new Uint8Array(BUFFER_BYTES_MIN);
  #view = new DataView(this.#buffer.buffer);
  /** Start of the part of the buffer that is in no piece yet. */
  #start = 0;
  #position = 0;
  #pieceBytes = 0;

  /** Bytes written so far. */
  get size(): number {
    return this.#pieceBytes + this.#position - this.#start;
  }

  int8(value: number): void {
    const position = this.#reserve(1);
    this.#view.setInt8(position, value);
  }

  int16(value: number): void {
    const position = this.#reserve(2);
    this.#view.setInt16(position, value);
  }

  int32(value: number): void {
    const position = this.#reserve(4);
    this.#view.setInt32(position, value);
  }

  int64(value: number): void {
    const position = this.#reserve(8);
    this.#view.setInt32(position, Math.floor(value / TWO_32));
    this.#view.setUint32(position + 4, value >>> 0);
  }

  float64(value: number): void {
    const position = this.#reserve(8);
    this.#view.setFloat64(position, value);
  }

  /** An unsigned integer of up to 32 bits, seven bits per byte, low bits first. */
  varint(value: number): void {
    let rest = value;
    while (rest >= 0x80) {
      this.int8((rest & 0x7f) | 0x80);
      rest = Math.floor(rest / 0x80);
    }
    this.int8(rest);
  }

  /** A large array is not copied, so it must not change until the message is sent. */
  bytes(value: Uint8Array): void {
    if (value.length >= REFERENCE_BYTES_MIN) {
      this.#endPiece();
      this.#addPiece(value);
      return;
    }
    const position = this.#reserve(value.length);
    this.#buffer.set(value, position);
  }

  /** The written pieces in order. The writer is not used afterwards. */
  finish(): readonly Uint8Array[] {
    this.#endPiece();
    return this.#pieces;
  }

  /**
   * Reserves bytes and returns their position. May replace `#buffer` and `#view`, so read those
   * fields only after the call.
   */
  #reserve(count: number): number {
    if (this.#position + count > this.#buffer.length) {
      this.#endPiece();
      const doubled = Math.min(this.#buffer.length * 2, BUFFER_BYTES_MAX);
      this.#buffer = new Uint8Array(Math.max(doubled, count));
      this.#view = new DataView(this.#buffer.buffer);
      this.#start = 0;
      this.#position = 0;
    }
    const position = this.#position;
    this.#position = position + count;
    return position;
  }

  #endPiece(): void {
    if (this.#position > this.#start) {
      this.#addPiece(this.#buffer.subarray(this.#start, this.#position));
    }
    this.#start = this.#position;
  }

  #addPiece(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.#pieceBytes += piece.length;
  }
}
