import { assert, present } from "@stratalog/base";
import type { Group, Member, OwnedPartitions } from "./group.ts";
import {
  type PartitionKey,
  parsePartitionKey,
  toPartitionKey,
  partitionsByTopic,
} from "./partition-key.ts";
import type { OwnedList } from "./records.ts";

/**
 * The stored form of a member's partitions, grouped by topic. Each partition has a since-epoch: the
 * member epoch in which the member got it.
 */
export function ownedList(owned: OwnedPartitions): OwnedList {
  return partitionsByTopic(owned.keys()).map(({ topicId, partitions }) => ({
    topicId,
    partitions,
    sinceEpochs: partitions.map((partition) => {
      return present(owned.get(toPartitionKey(topicId, partition)), "since-epoch");
    }),
  }));
}

/** The inverse of {@link ownedList}. */
export function ownedFromList(list: OwnedList): OwnedPartitions {
  const owned = new Map<PartitionKey, number>();
  for (const { topicId, partitions, sinceEpochs } of list) {
    assert(partitions.length === sinceEpochs.length, "a since-epoch for every partition");
    for (const [index, partition] of partitions.entries()) {
      owned.set(toPartitionKey(topicId, partition), present(sinceEpochs[index], "since-epoch"));
    }
  }
  return owned;
}

/** All partitions that the member may be reading, including those that it has yet to give up. */
export function ownedPartitionsOf(member: Member): OwnedPartitions {
  const { assigned, revoking } = member;
  return revoking.size === 0 ? assigned : new Map([...assigned, ...revoking]);
}

/** The owner of each partition. Asserts that no partition has two. */
export function ownersOf(group: Group): Map<PartitionKey, Member> {
  const holders = new Map<PartitionKey, Member>();
  for (const member of group.members.values()) {
    for (const key of ownedPartitionsOf(member).keys()) {
      assert(
        !holders.has(key),
        () => `partition ${parsePartitionKey(key).partition} has two owners`,
      );
      holders.set(key, member);
    }
  }
  return holders;
}
