import type { Timer } from "@stratalog/base";
import type { GroupEntry, StoreDependencies } from "./group-entry.ts";

/** A tail cache that fills less than this share of its budget is not worth a read from disk. */
const KEPT_SHARE = 1 / 64;

/**
 * Periodically evicts unused frames, buffers and indexes. The budget alone would keep the last
 * frames of a load for ever.
 */
export class CacheSweeper {
  readonly #deps: StoreDependencies;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  #timer: Timer;

  constructor(deps: StoreDependencies, groups: ReadonlyMap<number, GroupEntry>) {
    this.#deps = deps;
    this.#groups = groups;
    this.#timer = this.#schedule();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #schedule(): Timer {
    const { timers, cacheSweepMs } = this.#deps.settings;
    return timers.after(cacheSweepMs, () => {
      this.#sweep();
      this.#timer = this.#schedule();
    });
  }

  #sweep(): void {
    const { budget, resources, settings } = this.#deps;
    resources.indexes.evictUnused(settings.cacheSweepMs);
    resources.buffers.evictUnused();
    if (budget.usedBytes < budget.limitBytes * KEPT_SHARE) return;
    for (const { state } of this.#groups.values()) state.evictUnused();
  }
}
