import type { Timer, Timers } from "@stratalog/base";

const CHECK_MS = 4_000;
/** The event loop is busy when it worked for more than this share of the time between two checks. */
const BUSY_SHARE = 0.1;
/** By then the log store has evicted the frames and buffers of the last load. */
const IDLE_MS = 8 * CHECK_MS;
/** Shrinking the heap discards optimised code, so a broker with this much memory waits longer. */
const AMPLE_BYTES = 2 ** 31;
const AMPLE_IDLE_MS = 15 * 60_000;
/**
 * The first collection finds the garbage. Only the next ones know which pages are nearly empty, and
 * each of them moves a limited number of bytes out of those.
 */
const COLLECTION_COUNT = 3;
/** Less growth than this factor is not worth the pauses. */
const GROWTH_MIN = 1.2;

/** What the collector needs of a process. */
export interface CollectedProcess {
  /** Its memory limit, or else the machine's memory. */
  readonly availableBytes: number;
  /** The time that the event loop has worked since the process began. */
  workedMs(): number;
  residentBytes(): number;
  /** Starts a garbage collection that gives free memory back to the operating system. */
  shrinkHeap(): void;
}

/**
 * Collects garbage once after each load. V8 starts a collection when a program allocates, so an
 * idle broker would keep its garbage, and a young generation of the size that the load needed.
 * A steady load, however light, causes no collections here.
 */
export class IdleCollector {
  readonly #timers: Timers;
  readonly #process: CollectedProcess;
  #workedMs: number;
  #idleMs = 0;
  /** The least resident memory since the last collection. */
  #leastBytes: number;
  #collectionsLeft = 0;
  #timer: Timer;

  constructor(timers: Timers, process: CollectedProcess) {
    this.#timers = timers;
    this.#process = process;
    this.#workedMs = process.workedMs();
    this.#leastBytes = process.residentBytes();
    this.#timer = this.#schedule();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #schedule(): Timer {
    return this.#timers.after(CHECK_MS, () => {
      this.#check();
      this.#timer = this.#schedule();
    });
  }

  #check(): void {
    const workedMs = this.#process.workedMs();
    const isBusy = workedMs - this.#workedMs > BUSY_SHARE * CHECK_MS;
    this.#workedMs = workedMs;
    this.#idleMs = isBusy ? 0 : this.#idleMs + CHECK_MS;
    if (isBusy) return;

    const bytes = this.#process.residentBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    const dueMs = this.#process.availableBytes >= AMPLE_BYTES ? AMPLE_IDLE_MS : IDLE_MS;
    if (this.#idleMs === dueMs && bytes > this.#leastBytes * GROWTH_MIN) {
      this.#collectionsLeft = COLLECTION_COUNT;
    }
    if (this.#collectionsLeft === 0) return;
    this.#collectionsLeft--;
    this.#leastBytes = bytes;
    this.#process.shrinkHeap();
  }
}
