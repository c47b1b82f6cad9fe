import { type RetentionPolicy, type RetentionSegment, retentionStart } from "@stratalog/partition";
import type { TopicQueues } from "./queue-definition.ts";
import type { QueueSet } from "./queue-set.ts";

/** The first record that a queue keeps from deletion. */
export interface RecordHold {
  readonly offset: number;
  readonly queue: number;
}

/**
 * The lowest offset that a holding queue has not done; undefined without such a queue. A queue that
 * is not opened yet needs every record. One that the metadata here does not know yet may hold too.
 */
export function holdOf(topic: TopicQueues, set: QueueSet | undefined): RecordHold | undefined {
  const unknown = [...(set?.queues.keys() ?? [])].filter((number) => number >= topic.nextNumber);
  const holding = topic.queues.filter(({ holdsRecords }) => holdsRecords);
  let hold: RecordHold | undefined;
  for (const queue of [...holding.map(({ number }) => number), ...unknown]) {
    const isDropped = set !== undefined && queue <= set.lastNumber && !set.queues.has(queue);
    const offset = isDropped ? Infinity : (set?.queues.get(queue)?.doneOffset ?? 0);
    if (offset < (hold?.offset ?? Infinity)) hold = { offset, queue };
  }
  return hold;
}

/** Bytes from `offset` on that would be deleted if no queue needed them. */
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
