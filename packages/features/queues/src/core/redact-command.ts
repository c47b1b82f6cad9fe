import { beginCommand, isQueueCommand, readChanges, writeChange } from "./command-codec.ts";
import type { QueueChange } from "./queue-change.ts";

/**
 * A command without the error messages of the jobs below an offset, which may quote erased records.
 * The codes stay, so a replica that applies the result reaches the same states. A command that has
 * no such message, or belongs to another part, is returned itself.
 */
export function redactQueueCommand(payload: Uint8Array, endOffset: number): Uint8Array {
  if (!isQueueCommand(payload)) return payload;
  const changes = readChanges(payload);
  const redacted = changes.map((change) => withoutMessage(change, endOffset));
  if (redacted.every((change, at) => change === changes[at])) return payload;
  const writer = beginCommand();
  for (const change of redacted) writeChange(writer, change);
  return writer.toBytes();
}

function withoutMessage(change: QueueChange, endOffset: number): QueueChange {
  if (change.type !== "back" || !change.failure?.message) return change;
  const isErased = change.ranges.some(({ offset }) => offset < endOffset);
  return isErased ? { ...change, failure: { code: change.failure.code, message: "" } } : change;
}
