type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Uint8Array;

/**
 * Makes views of one array, of the class that its `subarray` returns. That method looks up class,
 * buffer and offset at each call, and takes three times as long.
 */
export class ByteViews {
  readonly #class: ViewClass;
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;

  constructor(bytes: Uint8Array) {
    this.#class = Reflect.get(bytes.constructor, Symbol.species) as ViewClass;
    this.#buffer = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
  }

  /** Null for a negative length. The range must lie in the array. */
  of(start: number, length: number): Uint8Array | null {
    return length < 0 ? null : new this.#class(this.#buffer, this.#byteOffset + start, length);
  }
}
