import type { KeyRange, KeyValueChange, KeyValueStore } from "@stratalog/base";
import { encodeUtf8 } from "@stratalog/base";

/** Protects a key-value store from a full or failing disk. */
export interface KeyValueGuard {
  /**
   * Resolves when there is room for this many bytes. The caller calls the returned function once
   * they are written.
   */
  reserve(bytes: number): Promise<() => void>;
  /** Called when a write failed: the store can make nothing durable any more. */
  onFailed(error: unknown): void;
}

/**
 * A key-value store that waits for room before it writes, because LevelDB does not recover from a
 * full disk.
 */
export class GuardedKeyValueStore implements KeyValueStore {
  readonly #inner: KeyValueStore;
  readonly #guard: KeyValueGuard;
  /** Requests for room of the writes that have not reached the inner store yet. */
  readonly #waiting = new Set<Promise<unknown>>();

  constructor(inner: KeyValueStore, guard: KeyValueGuard) {
    this.#inner = inner;
    this.#guard = guard;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#inner.get(key);
  }

  entries(range: KeyRange): AsyncIterable<readonly [key: string, value: Uint8Array]> {
    return this.#inner.entries(range);
  }

  async write(
    changes: readonly KeyValueChange[],
    options: { readonly sync: boolean },
  ): Promise<void> {
    const reserved = this.#guard.reserve(sizeOf(changes));
    this.#waiting.add(reserved);
    let giveBack: () => void;
    try {
      giveBack = await reserved;
    } finally {
      this.#waiting.delete(reserved);
    }
    try {
      await this.#inner.write(changes, options);
    } catch (error) {
      this.#guard.onFailed(error);
      throw error;
    } finally {
      giveBack();
    }
  }

  purge(range: KeyRange): Promise<void> {
    return this.#inner.purge(range);
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#waiting);
    await this.#inner.close();
  }
}

function sizeOf(changes: readonly KeyValueChange[]): number {
  let bytes = 0;
  for (const change of changes) {
    bytes += encodeUtf8(change.key).length;
    if (change.type === "put") bytes += change.value.length;
  }
  return bytes;
}
