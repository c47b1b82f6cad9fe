import { assert, SlabMemory } from "@stratalog/base";
import { FRAME_OBJECT_BYTES } from "./frame-memory.ts";

/** A log whose flushed frames may be evicted from memory. */
export interface Evictable {
  /** Index of the oldest frame in memory; above the log's last index when there is none. */
  readonly firstHeldIndex: number;
  /** Evicts the frames at and below an index that are in a segment; returns the freed bytes. */
  evictThrough(index: number): number;
}

/** With fewer chunks a sweep is not worth its cost. */
const SWEPT_CHUNKS_MIN = 1024;

/** The frames of one flush, queued for eviction. */
interface Chunk {
  readonly owner: Evictable;
  readonly throughIndex: number;
}

/**
 * Accounts for the memory of all tail caches, which hold the newest frames of each log. Frames that
 * are not yet in a segment are pinned: they count against the budget and cannot be evicted. Other
 * frames are evicted, oldest first, once the budget is exceeded.
 *
 * After `trim` the used bytes are within the limit, unless the pinned frames alone exceed it
 * (`isOverloaded`).
 */
export class TailBudget {
  readonly limitBytes: number;
  /** All logs share the slabs, so frames that lie side by side are evicted at about the same time. */
  readonly slabs: SlabMemory = new SlabMemory();
  #usedBytes = 0;
  #pinnedBytes = 0;
  #pinnedCount = 0;
  #chunks: Chunk[] = [];
  /** Chunks before this position are already evicted. */
  #head = 0;
  #sweepAt = SWEPT_CHUNKS_MIN;

  constructor(limitBytes: number) {
    assert(limitBytes > 0, () => `tail cache of ${limitBytes} bytes`);
    this.limitBytes = limitBytes;
  }

  /** The memory of all frames, with their objects. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The size that the pinned frames will have in their segments. */
  get pinnedBytes(): number {
    return this.#pinnedBytes;
  }

  /** The share of the limit that the pinned frames take, with their objects. */
  get pinnedShare(): number {
    return (this.#pinnedBytes + this.#pinnedCount * FRAME_OBJECT_BYTES) / this.limitBytes;
  }

  /** Whether producers must wait until pinned frames are written to segments. */
  get isOverloaded(): boolean {
    return this.pinnedShare > 1;
  }

  /** Frames were appended: they are in memory and pinned. */
  added(bytes: number, count: number): void {
    this.#usedBytes += bytes + count * FRAME_OBJECT_BYTES;
    this.#pinnedCount += count;
    this.#pinnedBytes += bytes;
  }

  /** Frames were removed from memory. */
  removed(memoryBytes: number): void {
    this.#usedBytes -= memoryBytes;
    assert(this.#usedBytes >= 0, "tail cache bytes below zero");
  }

  /** Frames were written to a segment, or are no longer needed. */
  unpinned(bytes: number, count: number): void {
    this.#pinnedCount -= count;
    this.#pinnedBytes -= bytes;
    assert(this.#pinnedBytes >= 0, "pinned bytes below zero");
  }

  /** Frames of a log up to an index can be evicted from now on. */
  becameEvictable(owner: Evictable, throughIndex: number): void {
    this.#chunks.push({ owner, throughIndex });
    if (this.#chunks.length >= this.#sweepAt) this.#sweep();
  }

  /**
   * Removes chunks whose frames are no longer in memory, because their log was dropped or
   * truncated. `trim` does not reach them while the budget is not exceeded, so they would otherwise
   * keep every dropped log in memory.
   */
  #sweep(): void {
    this.#chunks = this.#chunks
      .slice(this.#head)
      .filter(({ owner, throughIndex }) => owner.firstHeldIndex <= throughIndex);
    this.#head = 0;
    this.#sweepAt = Math.max(SWEPT_CHUNKS_MIN, this.#chunks.length * 2);
  }

  /** Evicts the oldest unpinned frames until the budget is met. */
  trim(): void {
    while (this.#usedBytes > this.limitBytes && this.#head < this.#chunks.length) {
      const chunk = this.#chunks[this.#head] as Chunk;
      this.#head++;
      this.removed(chunk.owner.evictThrough(chunk.throughIndex));
    }
    if (this.#head * 2 >= this.#chunks.length && this.#head > 0) {
      this.#chunks = this.#chunks.slice(this.#head);
      this.#head = 0;
    }
  }
}
