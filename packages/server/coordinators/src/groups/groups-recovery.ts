import { basisAfterRestore, type TopicId } from "@stratalog/base";
import {
  emptyGroups,
  type Group,
  type GroupRecord,
  groupsFormat,
  type OffsetFields,
  offsetFields,
  parsePartitionKey,
  type PartitionKey,
  pendingRecordsOf,
  replayGroups,
} from "@stratalog/groups";
import { entryPayloadOf } from "@stratalog/state-machine";
import type { CoordinatorRecovery } from "../host/coordinator-kind.ts";
import { readStored } from "../host/stored-coordinator.ts";

const GROUPS = { name: "groups", initialState: emptyGroups, replay: replayGroups, ...groupsFormat };

/**
 * Sets committed and pending offsets back to the ends of partitions that have lost records. New
 * records will reuse the lost offsets, and consumer groups would otherwise skip them.
 */
export const groupsRecovery: CoordinatorRecovery = {
  async highestOffsets(stored) {
    const { state } = await readStored(GROUPS, stored);
    const highest = new Map<PartitionKey, number>();
    for (const { offsets } of [...state.groups.values()].flatMap((one) => [one, ...one.pending])) {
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
    const records = [...state.groups.values()].flatMap((group) => rewound(group, endOf));
    const payloads = records.map((record) => entryPayloadOf(GROUPS, [record]));
    return { after: { index, term }, payloads };
  },
};

/**
 * The records that set a group's offsets back to their partitions' ends, and that tell a transform
 * with states about those ends. None if nothing changes.
 */
export function rewound(
  group: Group,
  endOf: (topicId: TopicId, partition: number) => number | undefined,
): readonly GroupRecord[] {
  const limitOf = (one: OffsetFields): number => endOf(one.topicId, one.partition) ?? Infinity;
  const metadataOf = (one: OffsetFields): string => {
    const end = endOf(one.topicId, one.partition);
    return (end === undefined ? "" : basisAfterRestore(one.metadata, end)) || one.metadata;
  };
  const isBeyond = (one: OffsetFields): boolean => one.offset > limitOf(one);
  const changes = (one: OffsetFields): boolean => isBeyond(one) || metadataOf(one) !== one.metadata;
  const setBack = (one: OffsetFields): OffsetFields => {
    const { leaderEpoch: _epoch, compactedTo: _compactedTo, ...rest } = one;
    return {
      ...(isBeyond(one) ? { ...rest, offset: limitOf(one) } : one),
      metadata: metadataOf(one),
    };
  };
  const offsets = offsetFields(group).filter(changes).map(setBack);
  const pending = pendingRecordsOf(group);
  if (offsets.length === 0 && !pending.some((one) => one.offsets.some(changes))) return [];
  const { groupId } = group;
  // A commit displaces pending offsets, so all of them follow it again, in their order.
  return [
    ...(offsets.length === 0 ? [] : [{ type: "offsets-committed", groupId, offsets } as const]),
    ...pending.map((one) => ({ ...one, offsets: one.offsets.map(setBack) })),
  ];
}
