import type { MemberId, TopicId } from "@stratalog/base";
import type { SubscribedTopic } from "../group.ts";
import type { PartitionKey } from "../partition-key.ts";

/** One member as input of an assignor. */
export interface AssignorMember {
  readonly memberId: MemberId;
  /** The member's subscribed topics that exist. */
  readonly topics: ReadonlySet<TopicId>;
  /** The partitions that the previous assignment meant this member to own. */
  readonly previous: ReadonlySet<PartitionKey>;
}

/** The input of an assignor. Members are sorted by id, topics by name. */
export interface AssignorInput {
  readonly members: readonly AssignorMember[];
  readonly topics: readonly SubscribedTopic[];
}

/**
 * The partitions that each member should own. Deterministic; every subscribed partition is in
 * exactly one set.
 */
export type Targets = ReadonlyMap<MemberId, ReadonlySet<PartitionKey>>;
