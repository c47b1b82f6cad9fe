import { CodedError } from "@stratalog/base";
import type { AppendQueue } from "../core/append-queue.ts";

/**
 * Whether the storage of the broker accepts more records. "busy" ends by itself; "full" needs disk
 * space.
 */
export type StoragePressure = "none" | "busy" | "full";

/** Throws unless the storage accepts records. */
export function checkPressure(pressure: StoragePressure): void {
  switch (pressure) {
    case "none":
      return;
    case "busy":
      throw new CodedError("THROTTLED", "the broker's disk is behind; retry a little later");
    case "full":
      throw new CodedError("STORAGE_FULL", "the broker's disk is full: it accepts no more records");
  }
}

/**
 * The error for too many bytes in flight. It names the cause: a stalled local disk, a stalled
 * majority, or just fast producers. Only a stalled majority ends the wait for room, because the
 * waiting batches would use up the memory that the broker allows to stuck partitions.
 */
export function tooMuchInFlight(
  name: string,
  { bytes, isOldestDurable, isOldestAcknowledged }: AppendQueue,
  stalledMs: number | undefined,
): CodedError {
  if (stalledMs !== undefined && !isOldestDurable) {
    const message = `the disk of the leader of ${name} has not answered for ${stalledMs} ms`;
    return new CodedError("THROTTLED", `${message}; retry a little later`);
  }
  if (stalledMs !== undefined && !isOldestAcknowledged) {
    const message = `no majority of the replicas of ${name} has answered for ${stalledMs} ms`;
    return new CodedError("NOT_ENOUGH_REPLICAS", message);
  }
  return new CodedError("THROTTLED", `${bytes} bytes of ${name} are not stored yet; retry soon`);
}
