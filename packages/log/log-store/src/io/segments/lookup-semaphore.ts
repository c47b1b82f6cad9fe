import { Semaphore } from "@stratalog/base";
import type { FileSystem } from "../../ports/file-system.ts";

const LOOKUPS_MAX = 4;
const THREAD_SHARE = 1 / 4;

/**
 * Limits concurrent lookups: reads of one batch or one index block. The kernel cannot read ahead
 * for them, so several wait for the disk together. They leave most threads free, so that the WAL's
 * sync never queues behind them.
 */
export function createLookupSemaphore({ threadCount = Infinity }: FileSystem): Semaphore {
  return new Semaphore(Math.max(1, Math.min(LOOKUPS_MAX, Math.floor(threadCount * THREAD_SHARE))));
}
