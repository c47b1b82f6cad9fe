import { beginCommand, isQueueCommand, readChanges, writeChange } from "./command-codec.ts";
import { OWN_CODES } from "./failures.ts";
import type { QueueChange } from "./queue-change.ts";

/**
 * A command without the errors of the jobs below an offset, which may quote erased records. A
 * replica that applies the result reaches the same states of jobs. A command that has no such
 * error, or belongs to another part, is returned itself.
 */
export function redactQueueCommand(payload: Uint8Array, endOffset: number): Uint8Array {
  if (!isQueueCommand(payload)) return payload;
  const changes = readChanges(payload);
  const redacted = changes.map((change) => withoutError(change, endOffset));
  if (redacted.every((change, at) => change === changes[at])) return payload;
  const writer = beginCommand();
  for (const change of redacted) writeChange(writer, change);
  return writer.toBytes();
}

function withoutError(change: QueueChange, endOffset: number): QueueChange {
  if (change.type !== "back" || change.failure === undefined) return change;
  const { failure, ranges } = change;
  const code = OWN_CODES.includes(failure.code) ? failure.code : "";
  if (failure.code === code && failure.message === "") return change;
  const isErased = ranges.some(({ offset }) => offset < endOffset);
  return isErased ? { ...change, failure: { code, message: "" } } : change;
}
