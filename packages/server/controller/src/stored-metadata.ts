import {
  type BrokerId,
  CodedError,
  type KeyValueStore,
  type Timer,
  type Timers,
  unreadable,
} from "@stratalog/base";
import {
  type ClusterView,
  emptyImage,
  metadataFormat,
  type MetadataImage,
} from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";

/** Keys of the metadata that every broker stores. */
export const STORED_METADATA_PREFIX = "metadata";

/** Shortest delay before a change is written, unless it concerns brokers, voters or access. */
const DELAY_MS = 1_000;
/** Limit of the average rate of delayed writes: a large image gets a longer delay. */
const WRITTEN_BYTES_PER_MS = 50;

/** The metadata as of one index of the controller's log. */
export interface IndexedImage {
  readonly image: MetadataImage;
  readonly index: number;
}

export interface StoredMetadataOptions {
  readonly self: BrokerId;
  /** Identifies this start of the broker. */
  readonly incarnation: string;
  readonly store: KeyValueStore;
  readonly timers: Timers;
}

/**
 * The newest metadata that this broker has seen, kept across restarts. A starting broker needs it
 * before it reaches the controller: for the addresses of other brokers, the data directories to
 * refuse, whether it votes, and the users and their rights.
 */
export class StoredMetadata {
  readonly #options: StoredMetadataOptions;
  readonly #snapshots: StateSnapshotStore;
  readonly #callbacks = new Set<(image: MetadataImage) => void>();
  #newest: IndexedImage;
  #written: IndexedImage;
  #writing: Promise<void> = Promise.resolve();
  #delayMs = DELAY_MS;
  #timer: Timer | undefined;
  #stopFollowing: (() => void) | undefined;

  private constructor(
    options: StoredMetadataOptions,
    snapshots: StateSnapshotStore,
    stored: IndexedImage,
  ) {
    this.#options = options;
    this.#snapshots = snapshots;
    this.#newest = stored;
    this.#written = stored;
  }

  /** Rejects with STORAGE_DAMAGED or UNSUPPORTED_VERSION. */
  static async open(options: StoredMetadataOptions): Promise<StoredMetadata> {
    const snapshots = new StateSnapshotStore(options.store, STORED_METADATA_PREFIX);
    return new StoredMetadata(options, snapshots, await loadImage(snapshots));
  }

  get image(): MetadataImage {
    return this.#newest.image;
  }

  /** Whether the image has everything that was committed before this start. */
  get isCurrent(): boolean {
    return this.#hasThisStart(this.image);
  }

  /**
   * Calls back after each change of the image, which may not be durable yet. Returns a function
   * that removes the callback.
   */
  onChange(callback: (image: MetadataImage) => void): () => void {
    this.#callbacks.add(callback);
    return () => void this.#callbacks.delete(callback);
  }

  /** Stores the view's images from now on, skipping those that are older than the stored one. */
  follow(view: ClusterView): void {
    this.#stopFollowing = view.onChange(() => this.#take(view));
    this.#take(view);
  }

  /** Resolves when the current image is durable. */
  flush(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#writing = this.#writing.then(() => this.#write());
    return this.#writing;
  }

  /** Stops following, and removes what is stored. */
  async discard(): Promise<void> {
    await this.stop();
    await this.#snapshots.clear();
  }

  /** Writes the last image, unless the disk is full. */
  async stop(): Promise<void> {
    this.#stopFollowing?.();
    await this.flush().catch((error: unknown) => {
      if (CodedError.from(error).code !== "CLOSED") throw error;
    });
  }

  #hasThisStart({ brokers }: MetadataImage): boolean {
    return brokers.get(this.#options.self)?.incarnation === this.#options.incarnation;
  }

  #take({ image, appliedIndex: index }: ClusterView): void {
    // An image with this start's registration is newer even if its index is lower, as it is in a
    // cluster that was restored from backups.
    if (index <= this.#newest.index && !this.#hasThisStart(image)) return;
    const previous = this.image;
    this.#newest = { image, index };
    // The store reports a failed write as fatal by itself.
    const write = (): void => void this.flush().catch(() => {});
    const isUrgent =
      image.access !== previous.access ||
      image.brokers !== previous.brokers ||
      image.brokerStates !== previous.brokerStates ||
      image.controller !== previous.controller;
    if (isUrgent) write();
    else this.#timer ??= this.#options.timers.after(this.#delayMs, write);
    for (const callback of this.#callbacks) callback(image);
  }

  async #write(): Promise<void> {
    const newest = this.#newest;
    if (newest === this.#written) return;
    const data = metadataFormat.encodeSnapshot(newest.image);
    this.#delayMs = Math.max(DELAY_MS, data.length / WRITTEN_BYTES_PER_MS);
    await this.#snapshots.save({ index: newest.index, term: 0, data });
    this.#written = newest;
  }
}

/** The stored image; the empty one when there is none. */
export async function loadImage(snapshots: StateSnapshotStore): Promise<IndexedImage> {
  const stored = await snapshots.load();
  if (stored === undefined) return { image: emptyImage(), index: 0 };
  const decoded = metadataFormat.decodeSnapshot(stored.data);
  if (!decoded.ok) throw unreadable("the stored metadata", decoded);
  return { image: decoded.value, index: stored.index };
}
