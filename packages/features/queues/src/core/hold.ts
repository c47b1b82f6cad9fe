import { type RetentionPolicy, type RetentionSegment, retentionStart } from "@stratalog/partition";
import { shownState } from "./job-run.ts";
import type { TopicQueues } from "./queue-definition.ts";
import type { QueueSet } from "./queue-set.ts";

/** The first record that a queue keeps from deletion. */
export interface RecordHold {
  readonly offset: number;
  readonly queue: number;
}

/**
 * Finds the lowest unfinished offset among the queues that hold their records, if there are any. A
 * queue that has not been opened yet holds every record. A queue that this broker's metadata does
 * not know yet is assumed to hold its records.
 */
export function holdOf(topic: TopicQueues, set: QueueSet | undefined): RecordHold | undefined {
  const unknown = [...(set?.queues.keys() ?? [])].filter((number) => number >= topic.nextNumber);
  const holding = topic.queues.filter(({ holdsRecords }) => holdsRecords);
  let hold: RecordHold | undefined;
  for (const queue of [...holding.map(({ number }) => number), ...unknown]) {
    const offset = isDropped(queue, set) ? Infinity : (set?.queues.get(queue)?.doneOffset ?? 0);
    if (offset < (hold?.offset ?? Infinity)) hold = { offset, queue };
  }
  return hold;
}

/** Names the oldest job that holds records, by the address that `strata queue cancel` takes. */
export function holdReason(
  topic: TopicQueues,
  set: QueueSet | undefined,
  { partition, highWatermark }: { readonly partition: number; readonly highWatermark: number },
): string {
  const hold = holdOf(topic, set);
  const name = topic.queues.find(({ number }) => number === hold?.queue)?.name;
  const jobs = hold && set?.queues.get(hold.queue)?.jobs;
  if (!hold || !jobs || name === undefined || hold.offset >= highWatermark) {
    return "a queue is being opened";
  }
  const state = shownState(jobs.runOf(hold.offset)?.state ?? "waiting");
  return `queue ${name} has the ${state} job ${partition}/${hold.offset}; finish or cancel it`;
}

/**
 * Whether a queue is known to hold records. Only then may done records be removed: the queues that
 * `holdOf` assumes to hold theirs may turn out not to.
 */
export function hasKnownHolder(topic: TopicQueues, set: QueueSet | undefined): boolean {
  return topic.queues.some(({ number, holdsRecords }) => holdsRecords && !isDropped(number, set));
}

function isDropped(queue: number, set: QueueSet | undefined): boolean {
  return set !== undefined && queue <= set.lastNumber && !set.queues.has(queue);
}

/** Estimates the bytes from `offset` on that retention would delete if no queue held them. */
export function heldBytes(
  segments: readonly RetentionSegment[],
  offset: number,
  policy: RetentionPolicy | "removes-done",
  now: { readonly wallMs: number; readonly highWatermark: number },
): number {
  const end = policy === "removes-done" ? Infinity : (retentionStart(segments, policy, now) ?? 0);
  let bytes = 0;
  for (const { baseOffset, nextOffset, sizeBytes } of segments) {
    if (nextOffset <= Math.max(offset, baseOffset) || nextOffset > end) continue;
    bytes += (sizeBytes * (nextOffset - Math.max(offset, baseOffset))) / (nextOffset - baseOffset);
  }
  return Math.round(bytes);
}
