import { type KeyValueStore, laterRelease, type Logger, present } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import {
  decodePartitionSnapshot,
  encodePartitionSnapshot,
  type PartitionSnapshot,
} from "../core/partition-snapshot.ts";

/** Where a replica's snapshots are stored. */
export interface SnapshotPlace {
  readonly store: KeyValueStore;
  readonly key: string;
}

/**
 * Periodically stores a snapshot of what a replica derives from its log: its offsets and its
 * producers' sequences. A restart then replays only the end of the log. Most snapshots are not
 * synced: losing one costs time at the next start, not state. A snapshot from the leader is
 * synced, because it has the producers of records that this log never held.
 */
export class SnapshotKeeper {
  readonly #place: SnapshotPlace | undefined;
  readonly #everyBytes: number;
  readonly #everyFrames: number;
  readonly #logger: Logger;
  #bytes = 0;
  #frames = 0;
  #nextOffset: number;
  #isRemoved = false;
  /** A snapshot that must be synced is not stored yet, so the next write syncs. */
  #needsSync = false;
  /** The snapshot for the write that is queued and has not begun. */
  #queued: PartitionSnapshot | undefined;
  /** Writes that are running or queued: at most two. */
  #writeCount = 0;
  #lastWrite = Promise.resolve();

  constructor(options: {
    readonly place: SnapshotPlace | undefined;
    /** The stored snapshot, if it is valid for this log. */
    readonly last: PartitionSnapshot | undefined;
    readonly everyBytes: number;
    readonly everyFrames: number;
    readonly logger: Logger;
  }) {
    this.#place = options.place;
    this.#nextOffset = options.last?.nextOffset ?? 0;
    this.#everyBytes = options.everyBytes;
    this.#everyFrames = options.everyFrames;
    this.#logger = options.logger;
  }

  /**
   * The newest snapshot, or undefined when there is no valid one. Rejects with UNSUPPORTED_VERSION
   * when a later release wrote it.
   */
  static async load(place: SnapshotPlace | undefined): Promise<PartitionSnapshot | undefined> {
    const bytes = await place?.store.get(place.key);
    const snapshot = bytes === undefined ? undefined : decodePartitionSnapshot(bytes);
    if (snapshot === "later") throw laterRelease(`the snapshot ${place?.key ?? ""}`);
    return snapshot;
  }

  /** The stored snapshot covers the producers of all records below this offset. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** Counts a frame towards the next snapshot. */
  count(frame: Frame): void {
    this.#bytes += frame.byteLength;
    this.#frames++;
  }

  get isDue(): boolean {
    if (this.#place === undefined || this.#writeCount > 0) return false;
    return this.#needsSync || this.#bytes >= this.#everyBytes || this.#frames >= this.#everyFrames;
  }

  /**
   * Writes a snapshot. A failure is logged, and a later snapshot is tried. At most one snapshot
   * waits behind a running write, and a newer one replaces it. So snapshots do not pile up on a
   * full disk.
   */
  save(snapshot: PartitionSnapshot, { isSynced = false } = {}): Promise<void> {
    const place = this.#place;
    if (place === undefined) return Promise.resolve();
    this.#bytes = 0;
    this.#frames = 0;
    this.#needsSync ||= isSynced;
    if (this.#queued === undefined) {
      this.#writeCount++;
      this.#lastWrite = this.#lastWrite
        .then(() => this.#write(place))
        .finally(() => this.#writeCount--);
    }
    this.#queued = snapshot;
    return this.#lastWrite;
  }

  async #write({ store, key }: SnapshotPlace): Promise<void> {
    const snapshot = present(this.#queued, "snapshot to write");
    const isSynced = this.#needsSync;
    this.#queued = undefined;
    this.#needsSync = false;
    if (this.#isRemoved) return;
    const value = encodePartitionSnapshot(snapshot);
    try {
      await store.write([{ type: "put", key, value }], { sync: isSynced });
      this.#nextOffset = snapshot.nextOffset;
      if (this.#isRemoved) await this.remove();
    } catch (error) {
      this.#logger.warn({ key, error }, "a partition snapshot could not be written");
      this.#needsSync ||= isSynced;
    }
  }

  /**
   * Removes the snapshot of a deleted replica. Does not wait for a write in progress, which may
   * wait for the disk space that the replica's log still uses. Such a write deletes the key again
   * when it ends.
   */
  async remove(): Promise<void> {
    this.#isRemoved = true;
    const place = this.#place;
    await place?.store.write([{ type: "delete", key: place.key }], { sync: false });
  }
}
