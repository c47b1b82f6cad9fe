import { latestTimeOf, type SlowClock, type StoredObject } from "@stratalog/archive";

/** When a restore runs, and which wrong clocks may have dated the archive's objects. */
export interface RestoreTime {
  readonly nowMs: number;
  readonly slowClocks: readonly SlowClock[];
}

export type ObjectFilter = (object: StoredObject) => boolean;

/**
 * Picks the objects whose message ids may still count. Their window ends with the `last` restored
 * object, because the time since the cluster's loss is downtime.
 */
export function idWindow(
  windowMs: number,
  last: StoredObject | undefined,
  { nowMs, slowClocks }: RestoreTime,
): ObjectFilter {
  const startMs = Math.min(nowMs, last?.closedMs ?? nowMs) - windowMs;
  return ({ closedMs }) => latestTimeOf(closedMs, slowClocks) > startMs;
}
