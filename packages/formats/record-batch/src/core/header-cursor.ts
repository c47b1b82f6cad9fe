/** Reads the headers of one record in place. A `RecordCursor` must have validated them. */
export class HeaderCursor {
  nameStart = 0;
  nameLength = 0;
  valueStart = 0;
  /** −1 means null. */
  valueLength = 0;
  readonly #bytes: Uint8Array;
  #position = 0;
  #remaining = 0;

  /** The headers begin with their count, at the end of the record's value. */
  constructor(bytes: Uint8Array, valueEnd: number) {
    this.#bytes = bytes;
    this.#position = valueEnd;
    this.#remaining = this.#readVarint();
  }

  /** Moves to the next header; false at the end. */
  next(): boolean {
    if (this.#remaining-- <= 0) return false;
    this.nameLength = this.#readVarint();
    this.nameStart = this.#position;
    this.#position += this.nameLength;
    this.valueLength = this.#readVarint();
    this.valueStart = this.#position;
    if (this.valueLength > 0) this.#position += this.valueLength;
    return true;
  }

  isNamed(name: Uint8Array): boolean {
    if (name.length !== this.nameLength) return false;
    for (let at = 0; at < name.length; at++) {
      if (this.#bytes[this.nameStart + at] !== name[at]) return false;
    }
    return true;
  }

  #readVarint(): number {
    let zigzag = 0;
    for (let shift = 0, byte = 0x80; byte >= 0x80 && shift < 35; shift += 7) {
      byte = this.#bytes[this.#position++] as number;
      zigzag |= (byte & 0x7f) << shift;
    }
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }
}
