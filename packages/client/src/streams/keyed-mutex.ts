import type { Scope } from "../runtime/scope.ts";

/** A key as a string that no other key has, even if its bytes are not UTF-8. */
export function keyName(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("latin1");
}

/** Runs the work of one name in the order of its calls, and that of different names side by side. */
export class KeyedMutex {
  readonly #scope: Scope;
  /** Settles when the newest work of a name has ended. */
  readonly #newest = new Map<string, Promise<unknown>>();

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** The number of names with work. */
  get count(): number {
    return this.#newest.size;
  }

  has(name: string): boolean {
    return this.#newest.has(name);
  }

  /** Resolves when a name's work so far has ended. Undefined if it has none. */
  ended(name: string): Promise<unknown> | undefined {
    return this.#newest.get(name);
  }

  run<Result>(name: string, start: () => Promise<Result>, signal?: AbortSignal): Promise<Result> {
    const earlier = this.#newest.get(name);
    const result = earlier ? this.#scope.race(earlier, signal).then(start) : start();
    const end = (): void => {
      if (this.#newest.get(name) === ended) this.#newest.delete(name);
    };
    const both: Promise<unknown> = earlier ? Promise.allSettled([earlier, result]) : result;
    const ended = both.then(end, end);
    this.#newest.set(name, ended);
    return result;
  }

  /** Resolves when the work that has been called so far has ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#newest.values());
  }
}
