const MIB = 2 ** 20;
/** V8 may abort the process from 95% on, and a large map doubles in one step. */
const FULL_SHARE = 0.9;
/** The growth that justifies another collection, so that a nearly full heap is not stalled. */
const STEP_SHARE = 0.03;
/** What takes less of the heap is not to blame when that is full. */
const BLAMED_SHARE = 0.1;
/** The most that V8 sets aside for young objects, unless a flag asks for more. */
const YOUNG = { bytes: 96 * MIB, share: 1 / 8 };

/** The heap that a gauge watches. */
export interface GaugedHeap {
  /** The most that lasting objects may take. */
  readonly limitBytes: number;
  /** Includes garbage. */
  usedBytes(): number;
  /** Returns whether the collection has run. */
  collect(type: "minor" | "major"): boolean;
}

/** A heap that is about to overflow. */
export interface FullHeap {
  readonly liveBytes: number;
  readonly limitBytes: number;
}

/** Tells when a heap is nearly full of objects in use, before V8 aborts the process for it. */
export class HeapGauge {
  readonly #heap: GaugedHeap;
  /** What the last full collection has left, or less if the heap was seen with less since. */
  #liveBytes = 0;

  constructor(heap: GaugedHeap) {
    this.#heap = heap;
  }

  /** For a caller that holds `heldBytes`. Only a full collection can find the heap full. */
  check(heldBytes: number): FullHeap | undefined {
    const heap = this.#heap;
    const { limitBytes } = heap;
    if (heldBytes < BLAMED_SHARE * limitBytes) return undefined;
    const fullBytes = FULL_SHARE * limitBytes;
    for (const type of ["minor", "major"] as const) {
      const usedBytes = heap.usedBytes();
      this.#liveBytes = Math.min(this.#liveBytes, usedBytes);
      const hasGrown = usedBytes > this.#liveBytes + STEP_SHARE * limitBytes;
      if (usedBytes <= fullBytes || !hasGrown || !heap.collect(type)) return undefined;
    }
    const liveBytes = heap.usedBytes();
    this.#liveBytes = liveBytes;
    return liveBytes > fullBytes ? { liveBytes, limitBytes } : undefined;
  }
}

/**
 * The limit for lasting objects, at which V8 aborts. V8 reports only its sum with the room for
 * young ones, which in a small heap is the larger part. Of equal `flags` the last one counts.
 */
export function oldLimitOf(heapLimitBytes: number, flags: string): number {
  const bytesOf = (name: string): number => {
    const found = flags.replaceAll("_", "-").matchAll(new RegExp(`--${name}[= ](\\d+)`, "g"));
    return Number([...found].at(-1)?.[1] ?? 0) * MIB;
  };
  const youngBytes =
    3 * bytesOf("max-semi-space-size") || Math.min(YOUNG.bytes, YOUNG.share * heapLimitBytes);
  // The percentage overrides the size.
  const isSized = !/--max.old.space.size.percentage/.test(flags);
  return (isSized && bytesOf("max-old-space-size")) || heapLimitBytes - youngBytes;
}
