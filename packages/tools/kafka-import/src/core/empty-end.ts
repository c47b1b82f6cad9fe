// Some brokers compact away a partition's last batch. A fetch of those offsets then looks exactly
// like one whose records are slow to come, so only the operator can declare them empty.
import type { CodedError } from "@stratalog/base";
import { importError } from "./import-error.ts";
import { labelOf } from "./source-info.ts";

/** The offsets of a partition from some offset to its end. */
export interface PartitionTail {
  readonly topic: string;
  readonly partition: number;
  readonly fromOffset: number;
  readonly endOffset: number;
}

/** How many tails one message lists. */
const LISTED_MAX = 100;

/** Parses "orders/3:40-41", where both offsets are included. Throws INVALID_CONFIG. */
export function parseEmptyEnd(text: string): PartitionTail {
  const [, topic, partition, first, last] = /^([\w.-]+)\/(\d+):(\d+)-(\d+)$/.exec(text) ?? [];
  const [fromOffset, endOffset] = [Number(first), Number(last) + 1];
  if (topic !== undefined && Number.isSafeInteger(endOffset) && fromOffset < endOffset) {
    return { topic, partition: Number(partition), fromOffset, endOffset };
  }
  const form = "topic/partition:first-last, such as orders/3:40-41";
  throw importError("INVALID_CONFIG", `--empty-end takes ${form}, not ${JSON.stringify(text)}`);
}

/** Whether a declaration covers the tail. It no longer does once the partition has grown. */
export function isDeclaredEmpty(tail: PartitionTail, declared: readonly PartitionTail[]): boolean {
  return declared.some((each) => {
    const isSameEnd = labelOf(each) === labelOf(tail) && each.endOffset === tail.endOffset;
    return isSameEnd && each.fromOffset <= tail.fromOffset;
  });
}

/** The offsets in words, for messages. */
export function tailText(tail: PartitionTail): string {
  const { fromOffset, endOffset } = tail;
  const isOne = endOffset === fromOffset + 1;
  const offsets = isOne ? `offset ${fromOffset}` : `offsets ${fromOffset} to ${endOffset - 1}`;
  return `${offsets} of ${labelOf(tail)}`;
}

/** The error for a tail that the source does not send. Only `compacted` tails can be empty. */
export function stallError(tail: PartitionTail, compacted: readonly PartitionTail[]): CodedError {
  const ranges = compacted.slice(0, LISTED_MAX).map((each) => {
    return `${labelOf(each)}:${each.fromOffset}-${each.endOffset - 1}`;
  });
  const advice =
    ranges.length === 0
      ? "If its tiered storage is slow, raise remote.fetch.max.wait.ms there. If no record is " +
        "left at these offsets, write one more to that partition"
      : "If its own consumers get no record there either, compaction has left none: run the " +
        `command again with --empty-end ${ranges.join(",")}`;
  const problem = `the source sends nothing for ${tailText(compacted[0] ?? tail)}`;
  return importError("OFFSET_NOT_AVAILABLE", `${problem}. ${advice}`);
}
