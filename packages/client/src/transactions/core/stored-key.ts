/**
 * The stored states of one key. A value is its bytes as a Latin-1 string, which takes far less
 * memory than a buffer, and which no handler can change. Most keys have one state, and need no map.
 */
export class StoredKey {
  /** The timestamp of its newest record in the topic of the states. */
  timeMs = 0;
  #name: string | undefined;
  #value = "";
  #others: Map<string, string> | undefined;

  get isEmpty(): boolean {
    return this.#name === undefined && (this.#others?.size ?? 0) === 0;
  }

  get(name: string): string | undefined {
    return name === this.#name ? this.#value : this.#others?.get(name);
  }

  /** Null deletes the state. */
  set(name: string, value: string | null): void {
    if (name === this.#name || this.isEmpty) {
      this.#name = value === null ? undefined : name;
      this.#value = value ?? "";
    } else if (value === null) this.#others?.delete(name);
    else (this.#others ??= new Map()).set(name, value);
  }

  names(): string[] {
    const others = [...(this.#others?.keys() ?? [])];
    return this.#name === undefined ? others : [this.#name, ...others];
  }
}
