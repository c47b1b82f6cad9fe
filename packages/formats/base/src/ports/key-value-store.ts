/** One change of a batch. Keys are text; ASCII keys are ordered by their character codes. */
export type KeyValueChange =
  | { readonly type: "put"; readonly key: string; readonly value: Uint8Array }
  | { readonly type: "delete"; readonly key: string };

/** A half-open range of keys: [from, to). */
export interface KeyRange {
  readonly from: string;
  readonly to: string;
}

/**
 * Small, ordered storage for checkpoints, metadata images and group state; never for log entries.
 *
 * Ownership: neither the store nor the caller changes a value after `write`.
 *
 * Atomicity: a batch is stored completely or not at all.
 *
 * Order: batches become durable in the order in which they were written. A crash may lose unsynced
 * batches, always the last ones. `sync: true` makes the batch and all earlier ones durable before
 * the promise resolves. After a failed sync every later call rejects.
 *
 * Integrity: each value has its own CRC-32C. Reading a damaged value rejects with STORAGE_DAMAGED.
 */
export interface KeyValueStore {
  get(key: string): Promise<Uint8Array | undefined>;
  /** The entries of a range in key order. */
  entries(range: KeyRange): AsyncIterable<readonly [key: string, value: Uint8Array]>;
  write(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void>;
  /** Removes the replaced and deleted values of a range from the disk. Neither bound may be a key. */
  purge(range: KeyRange): Promise<void>;
  close(): Promise<void>;
}
