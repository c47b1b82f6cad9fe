import { groupNumber } from "@stratalog/base";

/** The Raft group of the only partition. */
export const PARTITION_GROUP = groupNumber(1);

/** Key of a replica's snapshot in the key-value store. */
export function snapshotKeyOf(replica: number): string {
  return `partition ${replica}`;
}
