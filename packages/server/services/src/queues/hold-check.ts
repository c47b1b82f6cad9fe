import { CodedError } from "@stratalog/base";
import type { Settlement } from "@stratalog/queues";

interface HeldQueue {
  readonly name: string;
  readonly partitionCount: number;
}

/** Throws a CodedError unless a settlement that asks to hold its queue can do so. */
export function checkHold({ action, delayMs }: Settlement, queue: HeldQueue): void {
  const { name, partitionCount } = queue;
  if (action !== "release" || delayMs === undefined) {
    throw new CodedError("INVALID_REQUEST", "holdQueue needs the action release, and a delay");
  }
  if (partitionCount > 1) {
    throw new CodedError(
      "INVALID_REQUEST",
      `holdQueue needs a queue with one partition, and ${name} has ${partitionCount}`,
    );
  }
}
