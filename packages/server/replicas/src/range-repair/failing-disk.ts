import type { RangeRepairResult } from "@stratalog/log-store";

const DAY_MS = 24 * 60 * 60 * 1_000;
/** Bit rot is rare. So many repairs of one replica within a day show a disk that is failing. */
const REWRITES_MAX = 20;
const BAD_WRITES_MAX = 3;

/** Tells a disk that keeps failing from one with a few bad bits, by the repairs of one replica. */
export class FailingDisk {
  #rewritesMs: readonly number[] = [];
  #badWriteCount = 0;

  note({ rewrittenCount, badWriteCount }: RangeRepairResult, nowMs: number): void {
    // An attempt counts once, because the first scrub of an old log may find much at once.
    const recent = this.#rewritesMs.filter((atMs) => nowMs - atMs < DAY_MS);
    this.#rewritesMs = rewrittenCount > 0 ? [...recent, nowMs] : recent;
    this.#badWriteCount = rewrittenCount > 0 ? 0 : this.#badWriteCount + badWriteCount;
  }

  /** Why the replica should be replaced instead of being repaired again. */
  get verdict(): string | undefined {
    if (this.#badWriteCount >= BAD_WRITES_MAX) return "repaired segments keep coming back damaged";
    if (this.#rewritesMs.length < REWRITES_MAX) return undefined;
    return `its segments had to be repaired ${REWRITES_MAX} times within a day`;
  }
}
