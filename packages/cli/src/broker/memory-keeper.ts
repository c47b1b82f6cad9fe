const MIB = 1024 * 1024;

/** The time between two calls of `MemoryKeeper.check`. */
export const CHECK_MS = 4_000;
/** After this many checks without load, the log store has evicted the frames of the last one. */
const QUIET_CHECKS = 8;
/**
 * Memory in use that changes by more than both of these between two checks shows a load. The time
 * that the event loop is busy would not, because it includes the wait for a core.
 */
const LOAD_BYTES_MIN = 8 * MIB;
const LOAD_SHARE_MIN = 0.1;
/** Less growth of the memory in use is not worth a collection under load. */
const USED_GROWTH_MIN = 1.4;
/** Less growth of the resident memory is not worth a collection beyond the budget. */
const RESIDENT_GROWTH_MIN = 1.2;
/** A collection takes about 1 ms for each MiB of the heap, and so 1 % of this CPU time. */
const BUDGET_MS_PER_MIB = 100;

/** What a process uses at one moment. */
export interface ResourceUse {
  /** The CPU time of all threads since the process began. */
  readonly cpuMs: number;
  /** The old generation, with its garbage. */
  readonly heapBytes: number;
  /** All buffers, with their garbage. */
  readonly bufferBytes: number;
  readonly residentBytes: number;
}

/** `collect` starts a full garbage collection, and `trim` gives freed memory to the system. */
export type MemoryStep = "collect" | "trim";

/** A trim stops the process for as long as it has pages to give back, so two share that work. */
const RELEASE_STEPS: readonly MemoryStep[] = ["trim", "collect", "trim"];

/**
 * Decides when a broker collects garbage and gives memory back. V8 collects only while a program
 * allocates, and its limits must be wide, or a full load would cause many collections a second.
 * So an idle broker would keep the garbage of its last load, and a light load would pile it up.
 */
export class MemoryKeeper {
  #lastUsedBytes = 0;
  /** The least memory in use since the last collection. */
  #leastUsedBytes = Infinity;
  /** The least resident memory since the last release. The start's garbage counts as growth. */
  #leastResidentBytes = 0;
  #collectedAtCpuMs = 0;
  #releasedAtCpuMs = 0;
  #hasJustCollected = false;
  #quietChecks = 0;
  #stepsLeft: MemoryStep[] = [];

  /** Returns what the process should do now. */
  check(use: ResourceUse): MemoryStep | undefined {
    const usedBytes = use.heapBytes + use.bufferBytes;
    if (this.#showsLoad(usedBytes)) {
      // A load would only fault the trimmed pages in again.
      this.#quietChecks = 0;
      this.#stepsLeft = [];
    } else this.#quietChecks++;
    this.#lastUsedBytes = usedBytes;
    this.#leastUsedBytes = Math.min(this.#leastUsedBytes, usedBytes);
    this.#leastResidentBytes = Math.min(this.#leastResidentBytes, use.residentBytes);

    const step = this.#releaseStep(use) ?? (this.#hasPiledUp(use) ? "collect" : undefined);
    this.#hasJustCollected = step === "collect";
    if (this.#hasJustCollected) {
      this.#collectedAtCpuMs = use.cpuMs;
      this.#leastUsedBytes = Infinity;
    }
    return step;
  }

  #showsLoad(usedBytes: number): boolean {
    const change = usedBytes - this.#lastUsedBytes;
    // What the keeper's own collection has freed is no sign of a load.
    const bytes = this.#hasJustCollected ? change : Math.abs(change);
    return bytes > Math.max(LOAD_BYTES_MIN, LOAD_SHARE_MIN * usedBytes);
  }

  #releaseStep(use: ResourceUse): MemoryStep | undefined {
    const hasGrown = use.residentBytes > this.#leastResidentBytes * RESIDENT_GROWTH_MIN;
    // Evicted caches become garbage without any growth, so the budget alone is a reason too.
    const isDue = hasGrown || hasBudget(use, this.#releasedAtCpuMs);
    if (this.#stepsLeft.length === 0) {
      if (!isDue || this.#quietChecks < QUIET_CHECKS) return undefined;
      this.#stepsLeft = [...RELEASE_STEPS];
    }
    if (this.#stepsLeft.length === 1) {
      this.#quietChecks = 0;
      this.#releasedAtCpuMs = use.cpuMs;
      this.#leastResidentBytes = Infinity;
    }
    return this.#stepsLeft.shift();
  }

  #hasPiledUp(use: ResourceUse): boolean {
    const hasGrown = this.#lastUsedBytes > this.#leastUsedBytes * USED_GROWTH_MIN;
    return hasGrown && hasBudget(use, this.#collectedAtCpuMs);
  }
}

/** Whether the process has worked so much since then that a collection adds little to it. */
function hasBudget({ cpuMs, heapBytes }: ResourceUse, sinceCpuMs: number): boolean {
  return cpuMs - sinceCpuMs >= (BUDGET_MS_PER_MIB * heapBytes) / MIB;
}
