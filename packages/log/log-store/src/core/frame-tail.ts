import { assert, firstWhere } from "@stratalog/base";
import type { Frame } from "./frame.ts";
import { memoryBytesOf } from "./frame-memory.ts";

/** The array is compacted when its empty slots exceed both this count and half its length. */
const SLACK_MAX = 1024;

/**
 * The newest frames (Raft entries) of a log in memory, without a gap up to the log's last frame.
 * Followers, tailing consumers and the apply loop read from here. Frames that are not yet in a
 * segment exist only here and in the WAL.
 */
export class FrameTail {
  #frames: (Frame | undefined)[] = [];
  /** Slot of the oldest frame. The slots before it are empty. */
  #head = 0;
  #nextIndex: number;
  #bytes = 0;
  #oldestUsedIndex = 0;

  constructor(nextIndex: number) {
    this.#nextIndex = nextIndex;
  }

  get count(): number {
    return this.#frames.length - this.#head;
  }

  /** The memory that the frames take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Index of the oldest frame held; the log's last index + 1 when there is none. */
  get firstIndex(): number {
    return this.#nextIndex - this.count;
  }

  append(frame: Frame): void {
    assert(
      frame.index === this.#nextIndex,
      () => `frame ${frame.index}, expected ${this.#nextIndex}`,
    );
    this.#frames.push(frame);
    this.#markUsed(frame.index);
    this.#nextIndex++;
    this.#bytes += memoryBytesOf(frame);
  }

  /** The frame at an index, when it is held. */
  at(index: number): Frame | undefined {
    const slot = this.#head + (index - this.firstIndex);
    return slot < this.#head ? undefined : this.#frames[slot];
  }

  /** Frames [from, to) that fit in `maxBytes`, but at least one. Frame `from` must be held. */
  slice(from: number, to: number, maxBytes: number): readonly Frame[] {
    this.#markUsed(from);
    const start = this.#head + (from - this.firstIndex);
    const limit = Math.min(start + (to - from), this.#frames.length);
    let end = start;
    let bytes = 0;
    while (end < limit) {
      bytes += (this.#frames[end] as Frame).byteLength;
      if (bytes > maxBytes && end > start) break;
      end++;
    }
    // All slots from the head on are filled.
    return this.#frames.slice(start, end) as Frame[];
  }

  /**
   * Index of the data frame that contains an offset; undefined when that frame is not in memory.
   */
  indexOfOffset(offset: number): number | undefined {
    const oldest = this.#frames[this.#head];
    if (oldest === undefined || oldest.baseOffset > offset) {
      // A reader of older frames is likely to need all of these next.
      this.#markUsed(this.firstIndex);
      return undefined;
    }
    // Finds the first frame that ends after the offset. `span` is a frame's number of offsets.
    const first = firstWhere(this.#head, this.#frames.length, (at) => {
      const frame = this.#frames[at] as Frame;
      return frame.baseOffset + frame.span > offset;
    });
    const index = this.#frames[first]?.index;
    if (index !== undefined) this.#markUsed(index);
    return index;
  }

  /** The lowest index that was appended, or that a read began at, since the previous call. */
  takeOldestUsedIndex(): number {
    const index = this.#oldestUsedIndex;
    this.#oldestUsedIndex = this.#nextIndex;
    return index;
  }

  #markUsed(index: number): void {
    if (index < this.#oldestUsedIndex) this.#oldestUsedIndex = index;
  }

  /** Removes the frames at `from` and above; returns the memory that they took. */
  truncateSuffix(from: number): number {
    const before = this.#bytes;
    while (this.count > 0 && this.#nextIndex > from) {
      this.#bytes -= memoryBytesOf(this.#frames.pop() as Frame);
      this.#nextIndex--;
    }
    this.#nextIndex = Math.min(this.#nextIndex, from);
    return before - this.#bytes;
  }

  /** Removes the frames below `first`; returns the memory that they took. */
  truncatePrefix(first: number): number {
    const before = this.#bytes;
    while (this.count > 0 && this.firstIndex < first) {
      this.#bytes -= memoryBytesOf(this.#frames[this.#head] as Frame);
      // Lets the garbage collector free the frame.
      this.#frames[this.#head] = undefined;
      this.#head++;
    }
    if (this.#head > SLACK_MAX && this.#head * 2 > this.#frames.length) {
      this.#frames = this.#frames.slice(this.#head);
      this.#head = 0;
    }
    return before - this.#bytes;
  }

  /** Removes all frames; the next one has index `nextIndex`. Returns the bytes that were held. */
  reset(nextIndex: number): number {
    const before = this.#bytes;
    this.#frames = [];
    this.#head = 0;
    this.#bytes = 0;
    this.#nextIndex = nextIndex;
    return before;
  }
}
