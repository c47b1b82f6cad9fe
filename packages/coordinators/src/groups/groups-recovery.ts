import {
  emptyGroups,
  type GroupRecord,
  groupsFormat,
  parsePartitionKey,
  type PartitionKey,
  replayGroups,
} from "@stratalog/groups";
import { entryPayloadOf } from "@stratalog/state-machine";
import type { CoordinatorRecovery } from "../host/coordinator-kind.ts";
import { readStored } from "../host/stored-coordinator.ts";

const GROUPS = { name: "groups", initialState: emptyGroups, replay: replayGroups, ...groupsFormat };

/**
 * Sets committed offsets back to the ends of partitions that have lost records. New records will
 * reuse the lost offsets, and consumer groups would otherwise skip them.
 */
export const groupsRecovery: CoordinatorRecovery = {
  async highestOffsets(stored) {
    const { state } = await readStored(GROUPS, stored);
    const highest = new Map<PartitionKey, number>();
    for (const { offsets } of state.groups.values()) {
      for (const [key, { offset }] of offsets) {
        highest.set(key, Math.max(offset, highest.get(key) ?? 0));
      }
    }
    return [...highest]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, offset]) => ({ ...parsePartitionKey(key), offset }));
  },

  async rewind(stored, endOf) {
    const { state, index, term } = await readStored(GROUPS, stored);
    const records = [...state.groups].flatMap(([groupId, group]): readonly GroupRecord[] => {
      const offsets = [...group.offsets].flatMap(([key, kept]) => {
        const { leaderEpoch: _, ...committed } = kept;
        const { topicId, partition } = parsePartitionKey(key);
        const offset = endOf(topicId, partition) ?? committed.offset;
        return offset < committed.offset ? [{ ...committed, topicId, partition, offset }] : [];
      });
      return offsets.length === 0 ? [] : [{ type: "offsets-committed", groupId, offsets }];
    });
    const payloads = records.map((record) => entryPayloadOf(GROUPS, [record]));
    return { after: { index, term }, payloads };
  },
};
