import type { Logger } from "@stratalog/base";
import { MORE_TIME_ADVICE } from "../runtime/core/close-times.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { PartitionRun } from "./partition-run.ts";

/** A partition is stuck when its window is full and has not advanced for this time. */
export const STUCK_MS = 1_000;

/**
 * Pauses stuck partitions and drops their waiting batches, to free fetch buffer for others. `fill`
 * moves as many of a partition's records into its window as fit; those need no second fetch.
 */
export function pauseStuckPartitions<Key, Value>(
  partitionRuns: Iterable<PartitionRun<Key, Value>>,
  table: PartitionTable,
  fill: (partitionRun: PartitionRun<Key, Value>) => void,
): void {
  const isAlone = table.positions().length < 2;
  for (const partitionRun of partitionRuns) {
    const { window, position } = partitionRun;
    const hasStopped = window.doneTo === partitionRun.doneToAtLastCheck;
    partitionRun.doneToAtLastCheck = window.doneTo;
    if (!hasStopped || isAlone || table.get(position) !== position) continue;
    fill(partitionRun);
    if (!partitionRun.isFull || !partitionRun.hasBacklog) continue;
    partitionRun.isStuck = true;
    table.pause(position, "run");
    partitionRun.dropWaiting();
  }
}

/** Fetches a partition again that was stuck, once its window has room. */
export function resumeIfUnstuck<Key, Value>(
  partitionRun: PartitionRun<Key, Value>,
  table: PartitionTable,
): void {
  if (
    !partitionRun.isStuck ||
    partitionRun.hasWaitingBatches ||
    partitionRun.isFull ||
    partitionRun.isDiscarded
  )
    return;
  partitionRun.isStuck = false;
  table.resume(partitionRun.position, "run");
}

/** Warns about the partitions whose handlers have not finished within `drainMs`. */
export function warnOfRunningHandlers<Key, Value>(
  logger: Logger,
  partitionRuns: readonly PartitionRun<Key, Value>[],
  drainMs: number,
): void {
  const busy = partitionRuns.filter(
    (partitionRun) => !partitionRun.signal.aborted && partitionRun.isBusy,
  );
  if (busy.length === 0) return;
  const partitions = busy.map(({ position }) => partitionName(position));
  logger.warn(
    { partitions },
    `the consumer gives up ${partitions.join(", ")} while handlers still run after ` +
      `${Math.round(drainMs)} ms, so their records will be handled again. ${MORE_TIME_ADVICE}`,
  );
}
