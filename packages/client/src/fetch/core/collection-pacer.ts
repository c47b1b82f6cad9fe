const MIB = 1024 * 1024;
/** A reader is fast once it is this far ahead of `SLOW_BYTES_PER_MS`. */
const FAST_LEAD_BYTES = 32 * MIB;
/** At this rate, even a full collection for every 8 MiB costs little. */
const SLOW_BYTES_PER_MS = (4 * MIB) / 1_000;
/** After a full collection, V8 may start the next one for as little as 8 MiB of buffers. */
const GROWTH_BYTES = 5 * MIB;
/**
 * Messages of several streams arrive side by side, and live for longer than `GROWTH_BYTES`. Closer
 * collections would move them to the old generation, and so cause the full ones.
 */
const INTERLEAVED_GROWTH_BYTES = 24 * MIB;
/** One replay that follows another changes the stream only once. */
const INTERLEAVED_SWITCHES = 4;
const CHECK_BYTES = 400 * 1024;
/** A fetch buffer that has received nothing during this many bytes of the others no longer counts. */
const PERIOD_BYTES = 32 * MIB;

/** A fetch buffer, with the bytes that its reader has not finished. */
export interface HoldingBuffer {
  readonly heldBytes: number;
}

/** What the pacer needs of the runtime. */
export interface Heap {
  /** The memory of all buffers, including dead ones that no collection has freed yet. */
  bufferBytes(): number;
  collectYoung(): void;
}

/**
 * V8 frees received buffers cheaply in young collections, but only objects on the heap cause those.
 * A fast reader makes so few that V8 collects the whole heap instead, which doubles its CPU time.
 * So the pacer starts a young collection whenever buffers have piled up under such a reader.
 */
export class CollectionPacer {
  readonly #heap: Heap;
  #uncheckedBytes = 0;
  #checkedMs = 0;
  #leadBytes = 0;
  /** The least memory of buffers since the last collection here. */
  #leastBytes = Number.POSITIVE_INFINITY;
  #period = newPeriod();
  #earlierDistanceBytes = 0;

  constructor(heap: Heap) {
    this.#heap = heap;
  }

  /** Counts a push, before its fetch buffer does. */
  received(sizeBytes: number, buffer: HoldingBuffer, nowMs: number): void {
    this.#noteHeld(sizeBytes, buffer);
    this.#uncheckedBytes += sizeBytes;
    if (this.#uncheckedBytes < CHECK_BYTES || !this.#isFast(nowMs)) return;
    const bytes = this.#heap.bufferBytes();
    // Where the application's objects cause enough collections, buffers never grow that far.
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    const distanceBytes = Math.max(distanceOf(this.#period), this.#earlierDistanceBytes);
    if (bytes - this.#leastBytes < distanceBytes) return;
    this.#leastBytes = bytes;
    this.#heap.collectYoung();
  }

  #noteHeld(sizeBytes: number, buffer: HoldingBuffer): void {
    const period = this.#period;
    const seen = period.seenByBuffer.get(buffer) ?? { heldBytes: 0 };
    period.seenByBuffer.set(buffer, seen);
    period.heldBytes += buffer.heldBytes - seen.heldBytes;
    seen.heldBytes = buffer.heldBytes;
    if (period.lastSeen !== seen) period.switchCount++;
    period.lastSeen = seen;
    period.receivedBytes += sizeBytes;
    if (period.receivedBytes < PERIOD_BYTES) return;
    this.#earlierDistanceBytes = distanceOf(period);
    this.#period = newPeriod();
  }

  #isFast(nowMs: number): boolean {
    // Clients with environments of their own may have different clocks.
    const elapsedMs = Math.max(0, nowMs - this.#checkedMs);
    const keptBytes = Math.max(0, this.#leadBytes - elapsedMs * SLOW_BYTES_PER_MS);
    this.#leadBytes = Math.min(2 * FAST_LEAD_BYTES, keptBytes + this.#uncheckedBytes);
    this.#checkedMs = nowMs;
    this.#uncheckedBytes = 0;
    return this.#leadBytes >= FAST_LEAD_BYTES;
  }
}

interface Period {
  receivedBytes: number;
  heldBytes: number;
  /** Copies, because a reference to a buffer would keep its client in memory. */
  readonly seenByBuffer: WeakMap<HoldingBuffer, { heldBytes: number }>;
  lastSeen?: HoldingBuffer;
  /** How often a push came to another fetch buffer than the one before. */
  switchCount: number;
}

function newPeriod(): Period {
  return { receivedBytes: 0, heldBytes: 0, seenByBuffer: new WeakMap(), switchCount: 0 };
}

/** Only a full collection frees what has survived two young ones, so no message must meet two. */
function distanceOf({ heldBytes, switchCount }: Period): number {
  const leastBytes = switchCount >= INTERLEAVED_SWITCHES ? INTERLEAVED_GROWTH_BYTES : GROWTH_BYTES;
  return Math.max(leastBytes, 2 * heldBytes);
}
