import { type GroupPlace, nextOffsetAt } from "@stratalog/base";
import type { TopicPartition } from "../../core/topic-partition.ts";

/**
 * Where to reset a group's offset to. It is like {@link ResetPoint}, with times in milliseconds.
 */
export type ResetRule =
  | "earliest"
  | "latest"
  | { readonly offset: bigint | number }
  | { readonly timestampMs: number }
  | { readonly shift: number };

/** The offsets of one partition, from which {@link resetTarget} computes the new one. */
export interface ResetPartition extends TopicPartition {
  /** The lowest offset that the group can be reset to. */
  readonly earliest: number;
  /** The highest offset that the group can be reset to. */
  readonly latest: number;
  /** Where the group would go on without the reset, or undefined if that is not known. */
  readonly place: GroupPlace | undefined;
  /**
   * The offset of the first record at or after the rule's `timestampMs`. It is undefined for other
   * rules.
   */
  readonly atTime: number | undefined;
}

/**
 * Computes the offset that a reset would set in one partition. Returns undefined if the rule is a
 * shift and the group has no place.
 */
export function resetTarget(partition: ResetPartition, to: ResetRule): number | undefined {
  const { earliest, latest, place, atTime } = partition;
  const within = (offset: number): number => Math.min(Math.max(offset, earliest), latest);
  if (to === "earliest") return earliest;
  if (to === "latest") return latest;
  if ("offset" in to) return within(Number(to.offset));
  if ("timestampMs" in to) return within(atTime ?? latest);
  return place === undefined ? undefined : within(nextOffsetAt(place, earliest) + to.shift);
}
