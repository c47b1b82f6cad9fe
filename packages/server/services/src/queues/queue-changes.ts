import {
  ALTERABLE_QUEUE_SETTINGS,
  CodedError,
  pickQueueSettings,
  refusalError,
  type SomeQueueSettings,
} from "@stratalog/base";
import {
  checkQueueNumbers,
  type MetadataImage,
  type QueueChangeFields,
  refuseEarlyQueueOptions,
} from "@stratalog/metadata";
import type { QueueInfo } from "./queue-info.ts";

/**
 * Settings to change. Absent ones stay, and zero removes a limit. `removesDone` is the topic's, and
 * needs the right for it.
 */
export type QueueChanges = {
  readonly [Name in keyof QueueChangeFields]?: QueueChangeFields[Name] | undefined;
};

/** The changes as the controller takes them. Throws if they are invalid. */
export function checkedChanges(
  image: MetadataImage,
  wanted: QueueChanges & SomeQueueSettings,
): QueueChangeFields {
  const wrong = checkQueueNumbers(wanted);
  if (wrong !== undefined) throw new CodedError("INVALID_CONFIG", wrong);
  // The controller checks the level too, but one of an earlier release would drop these settings.
  const early = refuseEarlyQueueOptions(image, wanted);
  if (early !== undefined) throw refusalError(early);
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
