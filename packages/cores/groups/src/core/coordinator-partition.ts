import { encodeUtf8, fnv1a, type GroupId } from "@stratalog/base";

/** Name of the internal topic whose partitions coordinate groups. */
export const GROUPS_TOPIC = "__groups";

/**
 * The partition of the groups' topic that coordinates a group: FNV-1a of the name with a final mix.
 */
export function coordinatorPartition(groupId: GroupId, partitionCount: number): number {
  let hash = fnv1a(encodeUtf8(groupId));
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return ((hash ^ (hash >>> 13)) >>> 0) % partitionCount;
}
