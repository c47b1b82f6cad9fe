const MIB = 1024 * 1024;
/** A reader is fast once it is this far ahead of `SLOW_BYTES_PER_MS`. */
const FAST_LEAD_BYTES = 32 * MIB;
/** At this rate, even a full collection for every 8 MiB costs little. */
const SLOW_BYTES_PER_MS = (4 * MIB) / 1_000;
/** After a full collection, V8 may start the next one for as little as 8 MiB of buffers. */
const GROWTH_BYTES = 5 * MIB;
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
  #earlierHeldBytes = 0;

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
    // Only a full collection frees what has survived two young ones, so unread bytes must not meet two.
    const heldBytes = Math.max(this.#period.heldBytes, this.#earlierHeldBytes);
    if (bytes - this.#leastBytes < Math.max(GROWTH_BYTES, 2 * heldBytes)) return;
    this.#leastBytes = bytes;
    this.#heap.collectYoung();
  }

  #noteHeld(sizeBytes: number, buffer: HoldingBuffer): void {
    const period = this.#period;
    period.heldBytes += buffer.heldBytes - (period.heldByBuffer.get(buffer) ?? 0);
    period.heldByBuffer.set(buffer, buffer.heldBytes);
    period.receivedBytes += sizeBytes;
    if (period.receivedBytes < PERIOD_BYTES) return;
    this.#earlierHeldBytes = period.heldBytes;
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

function newPeriod() {
  return { receivedBytes: 0, heldBytes: 0, heldByBuffer: new WeakMap<HoldingBuffer, number>() };
}
