import type { GroupId } from "@stratalog/base";
import {
  type GroupRecord,
  type GroupsState,
  parsePartitionKey,
  type PartitionKey,
  toPartitionKey,
} from "@stratalog/groups";

const PRODUCERS_PER_GROUP_MAX = 1_024;

interface Commits {
  readonly producerIds: Set<number>;
  /** For each partition, the last offset that none of these producers has committed. */
  readonly since: Map<PartitionKey, number>;
}

/**
 * Remembers which producers commit each group's offsets in transactions. Their records are the
 * group's results, so a restore need not rewind the group for any other lost record. This is kept
 * only in memory: without it a restore repeats more work, but skips none.
 */
export class TransactionalGroups {
  readonly #groups = new Map<GroupId, Commits>();
  #state: GroupsState;

  constructor(state: GroupsState) {
    this.#state = state;
  }

  /** `records` led to `state`. They are undefined if a snapshot has replaced it. */
  onChange(state: GroupsState, records: readonly GroupRecord[] | undefined): void {
    if (records === undefined) this.#groups.clear();
    for (const record of records ?? []) {
      if (record.type !== "pending-ended" || record.outcome !== "committed") continue;
      this.#commitsOf(record.groupId).producerIds.add(record.producerId);
    }
    // A second pass, because a plain commit counts even if it precedes the first transaction.
    for (const record of records ?? []) this.#follow(record);
    this.#state = state;
  }

  /** Returns undefined unless the group is known to commit in transactions. */
  describe(groupId: GroupId) {
    const commits = this.#groups.get(groupId);
    if (commits === undefined) return undefined;
    const since = [...commits.since].map(([key, offset]) => ({
      ...parsePartitionKey(key),
      offset,
    }));
    return { producerIds: [...commits.producerIds], since };
  }

  #commitsOf(groupId: GroupId): Commits {
    return this.#groups.getOrInsertComputed(groupId, () => {
      const offsets = [...(this.#state.groups.get(groupId)?.offsets ?? [])];
      const since = new Map(offsets.map(([key, { offset }]) => [key, offset]));
      return { producerIds: new Set<number>(), since };
    });
  }

  #follow(record: GroupRecord): void {
    const commits = this.#groups.get(record.groupId);
    if (commits === undefined) return;
    if (record.type === "group-deleted" || commits.producerIds.size > PRODUCERS_PER_GROUP_MAX) {
      this.#groups.delete(record.groupId);
    } else if (record.type === "offsets-committed") {
      for (const { topicId, partition, offset } of record.offsets) {
        commits.since.set(toPartitionKey(topicId, partition), offset);
      }
    }
  }
}
