import type { TopicPartition } from "./topic-partition.ts";

/** Where a group continues: {@link ResetPoint} with times as milliseconds. */
export type ResetRule =
  | "earliest"
  | "latest"
  | { readonly offset: bigint | number }
  | { readonly timestampMs: number }
  | { readonly shift: number };

/** One partition: its offsets, in [earliest, latest], and what the group committed. */
export interface ResetPartition extends TopicPartition {
  readonly earliest: number;
  readonly latest: number;
  readonly committed: number | undefined;
  /** Offset of the first record at or after the rule's `timestampMs`; undefined for other rules. */
  readonly atTime: number | undefined;
}

/** The new offset of one partition; undefined for a shift without a committed offset. */
export function resetTarget(partition: ResetPartition, to: ResetRule): number | undefined {
  const { earliest, latest, committed, atTime } = partition;
  const within = (offset: number): number => Math.min(Math.max(offset, earliest), latest);
  if (to === "earliest") return earliest;
  if (to === "latest") return latest;
  if ("offset" in to) return within(Number(to.offset));
  if ("timestampMs" in to) return within(atTime ?? latest);
  return committed === undefined ? undefined : within(committed + to.shift);
}
