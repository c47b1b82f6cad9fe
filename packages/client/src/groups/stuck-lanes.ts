import type { Logger } from "@stratalog/base";
import { MORE_TIME_ADVICE } from "../runtime/core/close-times.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { RunLane } from "./run-lane.ts";

/** A partition is stuck when its window is full and has not advanced for this time. */
export const STUCK_MS = 1_000;

/**
 * Pauses stuck partitions and drops their waiting batches, to free fetch buffer for others. `fill`
 * moves as many of a lane's records into its window as fit; those need no second fetch.
 */
export function pauseStuckLanes<Key, Value>(
  lanes: Iterable<RunLane<Key, Value>>,
  table: PartitionTable,
  fill: (lane: RunLane<Key, Value>) => void,
): void {
  const isAlone = table.positions().length < 2;
  for (const lane of lanes) {
    const { window, position } = lane;
    const hasStopped = window.doneTo === lane.doneToAtLastCheck;
    lane.doneToAtLastCheck = window.doneTo;
    if (!hasStopped || isAlone || table.get(position) !== position) continue;
    fill(lane);
    if (!lane.isFull || !lane.hasBacklog) continue;
    lane.isStuck = true;
    table.pause(position, "run");
    lane.dropWaiting();
  }
}

/** Fetches a partition again that was stuck, once its window has room. */
export function resumeIfUnstuck<Key, Value>(
  lane: RunLane<Key, Value>,
  table: PartitionTable,
): void {
  if (!lane.isStuck || lane.hasWaitingBatches || lane.isFull || lane.isDiscarded) return;
  lane.isStuck = false;
  table.resume(lane.position, "run");
}

/** Warns about the lanes whose handlers have not finished within `drainMs`. */
export function warnOfRunningHandlers<Key, Value>(
  logger: Logger,
  lanes: readonly RunLane<Key, Value>[],
  drainMs: number,
): void {
  const busy = lanes.filter((lane) => !lane.signal.aborted && lane.isBusy);
  if (busy.length === 0) return;
  const partitions = busy.map(({ position }) => partitionName(position));
  logger.warn(
    { partitions },
    `the consumer gives up ${partitions.join(", ")} while handlers still run after ` +
      `${Math.round(drainMs)} ms, so their records will be handled again. ${MORE_TIME_ADVICE}`,
  );
}
