import type { SegmentFacts } from "../core/checkpoint-format.ts";
import type { Frame } from "../core/frame.ts";
import type { LogBounds, LogShape } from "../core/log-shape.ts";
import type { SegmentSet } from "./segment-set.ts";

/** Where synced frames are: the bounds of the log, and the segments that changed. */
export interface SyncedPlace {
  readonly bounds: LogBounds;
  readonly segments: readonly SegmentFacts[];
}

export interface DirectWriterOptions {
  readonly segments: SegmentSet;
  /** Describes the frames in the segments. The writer keeps it current. */
  readonly shape: LogShape;
  /** Stores a place durably and atomically. */
  record(place: SyncedPlace): Promise<void>;
  /** Awaited before each sync, so that a more urgent one goes first. */
  giveWay(): Promise<void>;
}

/**
 * Writes frames to segments past the write-ahead log, so that they reach the disk once.
 *
 * The order of effects is: write, sync the files, sync their directory, record the place. Only a
 * recorded place counts after a crash, and `cutGroup` removes the bytes and files above it. A failed
 * call is treated like a crash: the writer must not be used again. Callers make one call at a time.
 *
 * Created by `LogCopy`.
 */
export class DirectWriter {
  readonly #options: DirectWriterOptions;
  #unsyncedBytes = 0;
  #unrecordedBytes = 0;
  #syncing: Promise<void> | undefined;

  constructor(options: DirectWriterOptions) {
    this.#options = options;
  }

  /** Bytes that a crash would lose. */
  get unrecordedBytes(): number {
    return this.#unrecordedBytes;
  }

  /**
   * Appends frames. A sync begins in the background after every `syncBytes`, one at a time, which
   * bounds what a sync of the WAL can find in the disk's queue. With `newSegment` the frames begin a
   * segment.
   */
  async append(
    frames: readonly Frame[],
    options: {
      readonly syncBytes: number;
      readonly newSegment?: { readonly createdMs: number } | undefined;
    },
  ): Promise<void> {
    const { segments, shape } = this.#options;
    const [first] = frames;
    if (first === undefined) return;
    if (options.newSegment !== undefined) {
      const sealed = segments.list.at(-1);
      await this.#beginSync();
      await segments.roll(first, options.newSegment.createdMs);
      // Otherwise memory would grow with the log, which has no reader yet.
      sealed?.unloadIndex();
    }
    await segments.append(frames);
    for (const frame of frames) {
      shape.append(frame);
      this.#unsyncedBytes += frame.byteLength;
      this.#unrecordedBytes += frame.byteLength;
    }
    if (this.#unsyncedBytes >= options.syncBytes) await this.#beginSync();
  }

  /** Makes everything that was appended durable, and records its place. */
  async commit(): Promise<void> {
    const { segments, shape } = this.#options;
    await this.settled();
    await this.#options.giveWay();
    await segments.sync();
    await this.#options.record({ bounds: shape.bounds(), segments: segments.takeChanges().put });
    this.#unsyncedBytes = 0;
    this.#unrecordedBytes = 0;
  }

  /** Waits for the sync in the background; rejects when it failed. */
  async settled(): Promise<void> {
    await this.#syncing;
  }

  async #beginSync(): Promise<void> {
    const segment = this.#options.segments.list.at(-1);
    if (segment === undefined || this.#unsyncedBytes === 0) return;
    await this.settled();
    await this.#options.giveWay();
    this.#unsyncedBytes = 0;
    this.#syncing = segment.sync();
    // `settled` reports the failure.
    this.#syncing.catch(() => {});
  }
}
