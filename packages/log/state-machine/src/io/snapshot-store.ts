import {
  CodedError,
  decodeJson,
  encodeJson,
  type KeyValueChange,
  type KeyValueStore,
  shape,
  unreadable,
} from "@stratalog/base";

/** A state and the last entry that it contains. */
export interface StateSnapshot {
  readonly index: number;
  readonly term: number;
  readonly data: Uint8Array;
}

const CHUNK_BYTES = 262_144;

const headShape = shape.exact({
  version: shape.version(1),
  index: shape.integer(0),
  term: shape.integer(0),
  chunkCount: shape.integer(0),
  sizeBytes: shape.integer(0),
});

/**
 * Keeps the newest snapshot of one state machine:
 *
 *   <prefix>/head           JSON {version, index, term, chunkCount, sizeBytes}
 *   <prefix>/chunk/<nnnnnn> at most 256 KiB each
 *
 * Head and chunks change in one synced batch. The store checks each value's checksum; a chunk that
 * the head promises and that is missing is damage, never an empty state.
 */
export class StateSnapshotStore {
  readonly #store: KeyValueStore;
  readonly #prefix: string;
  #chunkCount = 0;

  constructor(store: KeyValueStore, prefix: string) {
    this.#store = store;
    this.#prefix = prefix;
  }

  /**
   * The stored snapshot; undefined before the first one. Rejects with STORAGE_DAMAGED, or with
   * UNSUPPORTED_VERSION when a later release wrote it.
   */
  async load(): Promise<StateSnapshot | undefined> {
    const bytes = await this.#store.get(`${this.#prefix}/head`);
    if (bytes === undefined) return undefined;
    const head = decodeJson(bytes, headShape);
    if (!head.ok) throw unreadable(`the head of snapshot ${this.#prefix}`, head);
    const { index, term, chunkCount, sizeBytes } = head.value;
    const data = new Uint8Array(sizeBytes);
    let position = 0;
    for (let chunk = 0; chunk < chunkCount; chunk++) {
      const part = await this.#store.get(this.#chunkKey(chunk));
      if (part === undefined) throw this.#damaged(`chunk ${chunk} of ${chunkCount} is missing`);
      if (position + part.length > sizeBytes)
        throw this.#damaged("it is longer than its head says");
      data.set(part, position);
      position += part.length;
    }
    if (position !== sizeBytes) throw this.#damaged("it is shorter than its head says");
    this.#chunkCount = chunkCount;
    return { index, term, data };
  }

  /** Replaces the stored snapshot; durable when it resolves. One call at a time. */
  async save(snapshot: StateSnapshot): Promise<void> {
    const { index, term, data } = snapshot;
    const chunkCount = Math.ceil(data.length / CHUNK_BYTES);
    const head = { version: 1, index, term, chunkCount, sizeBytes: data.length };
    const changes: KeyValueChange[] = [
      { type: "put", key: `${this.#prefix}/head`, value: encodeJson(head) },
    ];
    for (let chunk = 0; chunk < chunkCount; chunk++) {
      const value = data.subarray(chunk * CHUNK_BYTES, (chunk + 1) * CHUNK_BYTES);
      changes.push({ type: "put", key: this.#chunkKey(chunk), value });
    }
    for (let chunk = chunkCount; chunk < this.#chunkCount; chunk++) {
      changes.push({ type: "delete", key: this.#chunkKey(chunk) });
    }
    await this.#store.write(changes, { sync: true });
    this.#chunkCount = chunkCount;
  }

  /** Deletes the stored snapshot; durable when it resolves. */
  async clear(): Promise<void> {
    const changes: KeyValueChange[] = [{ type: "delete", key: `${this.#prefix}/head` }];
    // "0" is the character after "/", so the range covers every key under "chunk/".
    const chunks = { from: this.#chunkKey(0), to: `${this.#prefix}/chunk0` };
    for await (const [key] of this.#store.entries(chunks)) changes.push({ type: "delete", key });
    await this.#store.write(changes, { sync: true });
    this.#chunkCount = 0;
  }

  #chunkKey(chunk: number): string {
    return `${this.#prefix}/chunk/${String(chunk).padStart(6, "0")}`;
  }

  #damaged(what: string): CodedError {
    return new CodedError("STORAGE_DAMAGED", `snapshot ${this.#prefix} is damaged: ${what}`);
  }
}
