import { ALTERABLE_QUEUE_SETTINGS, CodedError, pickQueueSettings } from "@stratalog/base";
import { checkQueueNumbers, type QueueChangeFields } from "@stratalog/metadata";
import type { QueueInfo } from "./queue-info.ts";

/**
 * Settings to change. Absent ones stay, and zero removes a limit. `removesDone` is the topic's, and
 * needs the right for it.
 */
export type QueueChanges = {
  readonly [Name in keyof QueueChangeFields]?: QueueChangeFields[Name] | undefined;
};

/** The changes as the controller takes them. Throws if they are invalid. */
export function checkedChanges(wanted: QueueChanges): QueueChangeFields {
  const wrong = checkQueueNumbers(wanted);
  if (wrong !== undefined) throw new CodedError("INVALID_CONFIG", wrong);
  return {
    ...pickQueueSettings(ALTERABLE_QUEUE_SETTINGS, "field", ({ field }) => wanted[field]),
    ...(wanted.isPaused !== undefined && { isPaused: wanted.isPaused }),
  };
}

/** Whether the queue has all of the changed settings. */
export function showsChanges(queue: QueueInfo, { rate, ...others }: QueueChangeFields): boolean {
  const shown = new Map(Object.entries({ ...queue, ...queue.rate }));
  const wanted = Object.entries({ ...others, ...rate });
  return wanted.every(([name, value]) => (shown.get(name) ?? 0) === value);
}
