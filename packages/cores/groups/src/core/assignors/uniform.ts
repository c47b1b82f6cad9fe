import { type MemberId, present, type TopicId } from "@stratalog/base";
import {
  comparePartitionKeys,
  type PartitionKey,
  parsePartitionKey,
  toPartitionKey,
} from "../partition-key.ts";
import type { AssignorInput, Targets } from "./assignor.ts";

/** The partitions that one member gets, and the topics that it subscribes to. */
interface Share {
  readonly memberId: MemberId;
  readonly topics: ReadonlySet<TopicId>;
  readonly partitions: Set<PartitionKey>;
  /** `partitions` in sorted order, cached by `giveOne`. Reset when the share gains a partition. */
  givingOrder: PartitionKey[] | undefined;
}

/**
 * Assigns partitions evenly, and moves as few as it can:
 * 1. Each member keeps its partitions of topics that it still subscribes to.
 * 2. Each partition without an owner goes to the subscribed member with the fewest.
 * 3. Single partitions move from larger shares to shares that are smaller by at least two. Each
 *    move reduces the sum of the squared share sizes, so this terminates.
 *
 * When all members have the same topics, shares differ by at most one and the number of moves is
 * minimal: a member gives up only what exceeds an even share.
 */
export function assignUniform(input: AssignorInput): Targets {
  const shares = keepPrevious(input);
  const owned = new Set(shares.flatMap((share) => [...share.partitions]));
  for (const { topicId, partitionCount } of input.topics) {
    const wanting = shares.filter((share) => share.topics.has(topicId));
    if (wanting.length === 0) continue;
    for (let partition = 0; partition < partitionCount; partition++) {
      const key = toPartitionKey(topicId, partition);
      if (!owned.has(key)) smallest(wanting).partitions.add(key);
    }
  }
  while (moveOne(shares));
  return new Map(shares.map(({ memberId, partitions }) => [memberId, partitions]));
}

function keepPrevious(input: AssignorInput): readonly Share[] {
  const counts = new Map(input.topics.map((topic) => [topic.topicId, topic.partitionCount]));
  const taken = new Set<PartitionKey>();
  return input.members.map(({ memberId, topics, previous }) => {
    const partitions = new Set<PartitionKey>();
    for (const key of previous) {
      const { topicId, partition } = parsePartitionKey(key);
      const exists = partition < (counts.get(topicId) ?? 0);
      if (exists && topics.has(topicId) && !taken.has(key)) {
        partitions.add(key);
        taken.add(key);
      }
    }
    return { memberId, topics, partitions, givingOrder: undefined };
  });
}

/** The first of the members with the fewest partitions. */
function smallest(shares: readonly Share[]): Share {
  let best = present(shares[0], "a member");
  for (const share of shares) {
    if (share.partitions.size < best.partitions.size) best = share;
  }
  return best;
}

/** Moves one partition from the largest share that can give one; false when none can. */
function moveOne(shares: readonly Share[]): boolean {
  if (shares.length === 0) return false;
  const leastSize = smallest(shares).partitions.size;
  const givers = shares.filter(({ partitions }) => partitions.size >= leastSize + 2);
  const largestFirst = givers.toSorted((a, b) => b.partitions.size - a.partitions.size);
  return largestFirst.some((giver) => giveOne(giver, shares));
}

function giveOne(giver: Share, shares: readonly Share[]): boolean {
  const receivers = shares.filter((share) => share.partitions.size + 2 <= giver.partitions.size);
  if (receivers.length === 0) return false;
  // Gives the highest partition first, so that the lowest ones stay with their owners.
  giver.givingOrder ??= [...giver.partitions].toSorted(comparePartitionKeys);
  for (let i = giver.givingOrder.length - 1; i >= 0; i--) {
    const key = present(giver.givingOrder[i], "a partition to give");
    const { topicId } = parsePartitionKey(key);
    const wanting = receivers.filter((receiver) => receiver.topics.has(topicId));
    if (wanting.length === 0) continue;
    const receiver = smallest(wanting);
    giver.givingOrder.splice(i, 1);
    giver.partitions.delete(key);
    receiver.partitions.add(key);
    receiver.givingOrder = undefined;
    return true;
  }
  return false;
}
