/** A saved materialized view: how far it has read, and the state of every key. */
export interface StoredSnapshot {
  /** The view's position in its topic. Treat these bytes as opaque. */
  readonly header: Uint8Array;
  /** All keys with their serialized states, in any order. */
  readonly states:
    | Iterable<readonly [key: string, state: Uint8Array]>
    | AsyncIterable<readonly [key: string, state: Uint8Array]>;
}

/** The changes to a snapshot since it was last saved. */
export interface SnapshotChange {
  /** The new header, which replaces the previous one. */
  readonly header: Uint8Array;
  /** The keys that were added or changed, with their serialized states. */
  readonly put: readonly (readonly [key: string, state: Uint8Array])[];
  /** The keys that were removed. */
  readonly delete: readonly string[];
}

/**
 * Stores snapshots of materialized views by name. Calls for the same name never overlap. The caller
 * may reuse its byte arrays once a call has resolved, so copy any that you keep.
 */
export interface SnapshotStore {
  /** Returns the latest snapshot with this name, or undefined if there is none. */
  load(name: string): Promise<StoredSnapshot | undefined>;
  /** Applies a change to a snapshot. The header and the states must be saved atomically. */
  save(name: string, change: SnapshotChange): Promise<void>;
  /** Deletes the snapshot with this name. */
  clear(name: string): Promise<void>;
}

interface Kept {
  header: Uint8Array;
  readonly states: Map<string, Uint8Array>;
}

/** A snapshot store that keeps snapshots in memory until the process exits. */
export class MemorySnapshotStore implements SnapshotStore {
  readonly #views = new Map<string, Kept>();

  /** Returns the latest snapshot with this name, or undefined if there is none. */
  load(name: string): Promise<StoredSnapshot | undefined> {
    return Promise.resolve(this.#views.get(name));
  }

  /** Applies a change to a snapshot atomically. */
  save(name: string, change: SnapshotChange): Promise<void> {
    const kept = this.#views.get(name) ?? { header: change.header, states: new Map() };
    // `slice` would not copy a Buffer.
    for (const [key, state] of change.put) kept.states.set(key, new Uint8Array(state));
    for (const key of change.delete) kept.states.delete(key);
    kept.header = new Uint8Array(change.header);
    this.#views.set(name, kept);
    return Promise.resolve();
  }

  /** Deletes the snapshot with this name. */
  clear(name: string): Promise<void> {
    this.#views.delete(name);
    return Promise.resolve();
  }
}
