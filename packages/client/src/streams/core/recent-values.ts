/** Keeps the values that were set most recently, up to a total size. */
export class RecentValues<Value> {
  readonly #halfBytes: number;
  readonly #sizeOf: (name: string, value: Value) => number;
  // Dropping a whole generation is cheaper than keeping every entry in order of use.
  #young = new Map<string, Value>();
  #old = new Map<string, Value>();
  #youngBytes = 0;

  constructor(maxBytes: number, sizeOf: (name: string, value: Value) => number) {
    this.#halfBytes = maxBytes / 2;
    this.#sizeOf = sizeOf;
  }

  get(name: string): Value | undefined {
    return this.#young.get(name) ?? this.#old.get(name);
  }

  /** A value above half of the total size is not kept. */
  set(name: string, value: Value): void {
    this.delete(name);
    const sizeBytes = this.#sizeOf(name, value);
    if (sizeBytes > this.#halfBytes) return;
    if (this.#youngBytes + sizeBytes > this.#halfBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(name, value);
    this.#youngBytes += sizeBytes;
  }

  delete(name: string): void {
    const value = this.#young.get(name);
    if (value !== undefined) this.#youngBytes -= this.#sizeOf(name, value);
    this.#young.delete(name);
    this.#old.delete(name);
  }
}
