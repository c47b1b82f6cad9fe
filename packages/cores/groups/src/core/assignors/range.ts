import type { MemberId } from "@stratalog/base";
import { type PartitionKey, toPartitionKey } from "../partition-key.ts";
import type { AssignorInput, Targets } from "./assignor.ts";

/**
 * Splits each topic into consecutive ranges, one per subscribed member. The first members get one
 * partition more when the split is uneven. Topics of equal size with the same subscribers are split
 * in the same way: partition n of each goes to the same member.
 */
export function assignRange(input: AssignorInput): Targets {
  const targets = new Map<MemberId, Set<PartitionKey>>();
  for (const { memberId } of input.members) targets.set(memberId, new Set());
  for (const { topicId, partitionCount } of input.topics) {
    const wanting = input.members.filter((member) => member.topics.has(topicId));
    if (wanting.length === 0) continue;
    const share = Math.floor(partitionCount / wanting.length);
    const extra = partitionCount % wanting.length;
    let next = 0;
    for (const [position, { memberId }] of wanting.entries()) {
      const end = next + share + (position < extra ? 1 : 0);
      for (; next < end; next++) targets.get(memberId)?.add(toPartitionKey(topicId, next));
    }
  }
  return targets;
}
