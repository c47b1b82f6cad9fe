import type { BrokerId, GroupNumber } from "@stratalog/base";

/** Asks leaders about the contents of their partitions. It checks no rights. */
export interface PartitionContents {
  /** Whether any of the partitions has a record. Rejects if the broker does not lead them all. */
  hasRecords(
    leader: BrokerId,
    groups: readonly GroupNumber[],
    options: { readonly timeoutMs: number },
  ): Promise<boolean>;
  /** The first offset of each of the partitions, or 0 if the broker has no replica of it. */
  startOffsets(
    leader: BrokerId,
    groups: readonly GroupNumber[],
    options: { readonly timeoutMs: number },
  ): Promise<readonly number[]>;
  /** The plain size of the partitions on their leader's disk, added up. */
  sizeBytes(
    leader: BrokerId,
    groups: readonly GroupNumber[],
    options: { readonly timeoutMs: number },
  ): Promise<number>;
}
