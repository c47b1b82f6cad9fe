import { type Logger, present } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import type { PartitionSnapshot } from "../../core/partition-snapshot.ts";
import type { PartStore } from "./part-store.ts";

/**
 * Periodically stores a snapshot of what a replica derives from its log. A restart then replays
 * only the end of the log. Most snapshots are not synced: losing one costs time at the next start,
 * not state. A snapshot from the leader is synced, because it covers frames that this log never
 * held.
 */
export class SnapshotKeeper {
  readonly #store: PartStore | undefined;
  readonly #onStored: (snapshot: PartitionSnapshot) => void;
  readonly #everyBytes: number;
  readonly #everyFrames: number;
  readonly #logger: Logger;
  #bytes = 0;
  #frames = 0;
  /** The first frame that was counted since the last snapshot. */
  #firstIndex = Number.POSITIVE_INFINITY;
  #isRemoved = false;
  /** A snapshot that must be synced is not stored yet, so the next write syncs. */
  #needsSync = false;
  /** The snapshot for the write that is queued and has not begun. */
  #queued: PartitionSnapshot | undefined;
  /** Writes that are running or queued: at most two. */
  #writeCount = 0;
  #lastWrite = Promise.resolve(true);

  constructor(options: {
    readonly store: PartStore | undefined;
    readonly everyBytes: number;
    readonly everyFrames: number;
    readonly onStored: (snapshot: PartitionSnapshot) => void;
    readonly logger: Logger;
  }) {
    this.#store = options.store;
    this.#onStored = options.onStored;
    this.#everyBytes = options.everyBytes;
    this.#everyFrames = options.everyFrames;
    this.#logger = options.logger;
  }

  get isWriting(): boolean {
    return this.#writeCount > 0;
  }

  /** Counts a frame towards the next snapshot. */
  count(frame: Frame): void {
    this.#bytes += frame.byteLength;
    this.#frames++;
    this.#firstIndex = Math.min(this.#firstIndex, frame.index);
  }

  /** Whether a restart would replay a frame at or below this index. */
  lacksFramesThrough(index: number): boolean {
    return this.#store !== undefined && this.#firstIndex <= index;
  }

  get isDue(): boolean {
    if (this.#store === undefined || this.isWriting) return false;
    return this.#needsSync || this.#bytes >= this.#everyBytes || this.#frames >= this.#everyFrames;
  }

  /**
   * Writes a snapshot; false if that failed. A failure is logged, and a later snapshot is tried. At
   * most one snapshot waits behind a running write, and a newer one replaces it. So snapshots do
   * not pile up on a full disk.
   */
  save(snapshot: PartitionSnapshot, { isSynced = false } = {}): Promise<boolean> {
    const store = this.#store;
    if (store === undefined) return Promise.resolve(true);
    this.#bytes = 0;
    this.#frames = 0;
    this.#firstIndex = Number.POSITIVE_INFINITY;
    this.#needsSync ||= isSynced;
    if (this.#queued === undefined) {
      this.#writeCount++;
      this.#lastWrite = this.#lastWrite
        .then(() => this.#write(store))
        .finally(() => this.#writeCount--);
    }
    this.#queued = snapshot;
    return this.#lastWrite;
  }

  async #write(store: PartStore): Promise<boolean> {
    const snapshot = present(this.#queued, "snapshot to write");
    const isSynced = this.#needsSync;
    this.#queued = undefined;
    this.#needsSync = false;
    if (this.#isRemoved) return true;
    try {
      await store.write(snapshot, { sync: isSynced });
      if (this.#isRemoved) await store.remove();
      else this.#onStored(snapshot);
      return true;
    } catch (error) {
      this.#logger.warn({ key: store.key, error }, "a partition snapshot could not be written");
      this.#needsSync ||= isSynced;
      return false;
    }
  }

  /**
   * Removes the snapshot of a deleted replica. Does not wait for a write in progress, which may
   * wait for the disk space that the replica's log still uses. Such a write deletes the key again
   * when it ends.
   */
  async remove(): Promise<void> {
    this.#isRemoved = true;
    await this.#store?.remove();
  }
}
