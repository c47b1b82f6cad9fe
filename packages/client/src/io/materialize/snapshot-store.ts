/** A saved view of `materialize`: how far it has read its topic, and the state of every key. */
export interface StoredSnapshot {
  /** The view's position, encoded by the view. */
  readonly header: Uint8Array;
  /** Every key with its state, in any order. */
  readonly states:
    | Iterable<readonly [key: string, state: Uint8Array]>
    | AsyncIterable<readonly [key: string, state: Uint8Array]>;
}

/** The changes since the last save. */
export interface SnapshotChange {
  /** Replaces the previous header. */
  readonly header: Uint8Array;
  /** Keys that are new or changed. */
  readonly put: readonly (readonly [key: string, state: Uint8Array])[];
  /** Keys that were removed. */
  readonly delete: readonly string[];
}

/**
 * Stores snapshots of views by name. The caller may reuse the bytes once a call resolves. Calls for
 * one name never overlap.
 */
export interface SnapshotStore {
  /** The last snapshot of a name; undefined for none. */
  load(name: string): Promise<StoredSnapshot | undefined>;
  /** Saves a change atomically: a header must never be newer than the states. */
  save(name: string, change: SnapshotChange): Promise<void>;
  /** Deletes the snapshot of a name. */
  clear(name: string): Promise<void>;
}

interface Kept {
  header: Uint8Array;
  readonly states: Map<string, Uint8Array>;
}

/** Keeps snapshots in memory until the process ends. */
export class MemorySnapshotStore implements SnapshotStore {
  readonly #views = new Map<string, Kept>();

  load(name: string): Promise<StoredSnapshot | undefined> {
    return Promise.resolve(this.#views.get(name));
  }

  save(name: string, change: SnapshotChange): Promise<void> {
    const kept = this.#views.get(name) ?? { header: change.header, states: new Map() };
    // `slice` would not copy a Buffer.
    for (const [key, state] of change.put) kept.states.set(key, new Uint8Array(state));
    for (const key of change.delete) kept.states.delete(key);
    kept.header = new Uint8Array(change.header);
    this.#views.set(name, kept);
    return Promise.resolve();
  }

  clear(name: string): Promise<void> {
    this.#views.delete(name);
    return Promise.resolve();
  }
}
