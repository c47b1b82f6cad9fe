/** An object whose index can be unloaded and read again. */
export interface IndexHolder {
  unloadIndex(): void;
}

/**
 * Limits how many sealed segments keep their index in memory; unloads the least recently used one
 * first.
 */
export class IndexCache {
  readonly #limit: number;
  readonly #holders = new Set<IndexHolder>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Marks an index as just used. */
  touch(holder: IndexHolder): void {
    this.#holders.delete(holder);
    this.#holders.add(holder);
    if (this.#holders.size <= this.#limit) return;
    for (const oldest of this.#holders) {
      this.#holders.delete(oldest);
      oldest.unloadIndex();
      return;
    }
  }

  forget(holder: IndexHolder): void {
    this.#holders.delete(holder);
  }
}
