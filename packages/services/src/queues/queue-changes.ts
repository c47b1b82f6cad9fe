import { CodedError, refusalError } from "@stratalog/base";
import {
  checkQueueNumbers,
  limitsOf,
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
  wanted: QueueChanges & { readonly isUniqueByKey?: boolean | undefined },
): QueueChangeFields {
  const wrong = checkQueueNumbers(wanted);
  if (wrong !== undefined) throw new CodedError("INVALID_CONFIG", wrong);
  const { lockMs, attempts, backoffMs, backoffMaxMs, isPaused, holdsRecords, removesDone } = wanted;
  const { rate, maxRunning, keepDeadMs, isUniqueByKey = false } = wanted;
  // The controller checks the level too, but one of an earlier release would drop these settings.
  const early = refuseEarlyQueueOptions(image, { ...limitsOf(wanted), isUniqueByKey });
  if (early !== undefined) throw refusalError(early);
  const numbers = { lockMs, attempts, backoffMs, backoffMaxMs, rate, maxRunning, keepDeadMs };
  const all = { ...numbers, isPaused, holdsRecords, removesDone };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

/** Whether the queue has all of the changed settings. */
export function showsChanges(queue: QueueInfo, { rate, ...others }: QueueChangeFields): boolean {
  const shown = new Map(Object.entries({ ...queue, ...queue.rate }));
  const wanted = Object.entries({ ...others, ...rate });
  return wanted.every(([name, value]) => (shown.get(name) ?? 0) === value);
}
