import { CodedError, type KeyValueChange, type KeyValueStore, laterRelease } from "@stratalog/base";
import {
  type Chunks,
  decodePartitionSnapshot,
  encodePartitionSnapshot,
  type PartitionSnapshot,
} from "../../core/partition-snapshot.ts";

/** Where a replica's snapshots are stored. */
export interface SnapshotPlace {
  readonly store: KeyValueStore;
  readonly key: string;
}

/**
 * One replica's snapshot in the key-value store: the snapshot under `key`, and each chunk of a
 * keyed part under `key/<part>/<chunk>`. All change in one atomic write.
 */
export class PartStore {
  readonly key: string;
  readonly #store: KeyValueStore;
  /** The chunks in the store, by key. */
  #chunks: Chunks = new Map();

  constructor({ store, key }: SnapshotPlace) {
    this.#store = store;
    this.key = key;
  }

  /**
   * The snapshot, or undefined when there is no valid one. Rejects with UNSUPPORTED_VERSION when a
   * later release wrote it, and with STORAGE_DAMAGED when a chunk is missing.
   */
  async load() {
    const bytes = await this.#store.get(this.key);
    if (bytes === undefined) return undefined;
    const whole = decodePartitionSnapshot(bytes);
    // Reading a range is slow beside reading a key, and most replicas have no chunks.
    const hasNoChunks = typeof whole === "object" && whole.parts === undefined;
    if (!hasNoChunks) this.#chunks = await this.#readChunks();
    if (typeof whole === "object") return whole;
    const snapshot = decodePartitionSnapshot(bytes, (part, name) => {
      const key = this.#chunkKey(part, name);
      const chunk = this.#chunks.get(key);
      if (chunk !== undefined) return chunk;
      throw new CodedError("STORAGE_DAMAGED", `the snapshot ${this.key} lacks its chunk ${key}`);
    });
    if (snapshot === "later") throw laterRelease(`the snapshot ${this.key}`);
    return snapshot;
  }

  /** Writes the snapshot and the chunks that have changed. One write runs at a time. */
  async write(snapshot: PartitionSnapshot, options: { readonly sync: boolean }): Promise<void> {
    const chunks = new Map<string, Uint8Array>();
    for (const [part, saved] of snapshot.parts ?? []) {
      for (const [name, chunk] of saved.chunks) chunks.set(this.#chunkKey(part, name), chunk);
    }
    const root = encodePartitionSnapshot(snapshot, "named");
    const changes: KeyValueChange[] = [{ type: "put", key: this.key, value: root }];
    for (const [key, value] of chunks) {
      if (this.#chunks.get(key) !== value) changes.push({ type: "put", key, value });
    }
    for (const key of this.#chunks.keys()) {
      if (!chunks.has(key)) changes.push({ type: "delete", key });
    }
    await this.#store.write(changes, options);
    this.#chunks = chunks;
  }

  /** Removes the snapshot, and the chunks that were loaded or written. */
  remove(): Promise<void> {
    const keys = [this.key, ...this.#chunks.keys()];
    const changes = keys.map((key): KeyValueChange => ({ type: "delete", key }));
    return this.#store.write(changes, { sync: false });
  }

  /** Removes the snapshot of a replica that does not run. */
  static async forget(place: SnapshotPlace): Promise<void> {
    const stored = new PartStore(place);
    stored.#chunks = await stored.#readChunks();
    await stored.remove();
  }

  #chunkKey(part: string, name: string): string {
    return `${this.key}/${part}/${name}`;
  }

  async #readChunks(): Promise<Chunks> {
    const chunks = new Map<string, Uint8Array>();
    // "0" is the character after "/".
    const range = { from: `${this.key}/`, to: `${this.key}0` };
    for await (const [key, value] of this.#store.entries(range)) chunks.set(key, value);
    return chunks;
  }
}
