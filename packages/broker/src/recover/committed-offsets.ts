import type { GroupNumber } from "@stratalog/base";
import { snapshotPrefix } from "@stratalog/coordinators";
import {
  emptyGroups,
  type GroupRecord,
  groupsFormat,
  type GroupsState,
  parsePartitionKey,
  type PartitionKey,
  replayGroups,
} from "@stratalog/groups";
import { frameCodec } from "@stratalog/log-store";
import { entryPayloadOf, replayWholeLog, StateSnapshotStore } from "@stratalog/state-machine";
import type { SurveyedOffset } from "./directory-survey.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

const GROUPS = { name: "groups", initialState: emptyGroups, replay: replayGroups, ...groupsFormat };

/**
 * For each partition, the highest offset that any consumer group of one coordinator has committed.
 * `group` is the coordinator's Raft group.
 */
export async function highestCommitted(
  stopped: StoppedDirectory,
  group: GroupNumber,
): Promise<readonly SurveyedOffset[]> {
  const { state } = await readGroups(stopped, group);
  const highest = new Map<PartitionKey, number>();
  for (const { offsets } of state.groups.values()) {
    for (const [key, { offset }] of offsets)
      highest.set(key, Math.max(offset, highest.get(key) ?? 0));
  }
  return [...highest]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, offset]) => ({ ...parsePartitionKey(key), offset }));
}

/**
 * Sets committed offsets back to the ends of partitions that have lost records. New records will
 * reuse the lost offsets, and consumer groups would otherwise skip them.
 *
 * Appends to the log of the coordinator's Raft group (`group`) in its current term. The caller must
 * make sure that no other replica has entries of that term.
 */
export async function rewindCommitted(
  stopped: StoppedDirectory,
  group: GroupNumber,
  endOffsets: ReadonlyMap<PartitionKey, number>,
): Promise<void> {
  const { state, index, term } = await readGroups(stopped, group);
  const { hardState, nextOffset, lastIndex } = stopped.logs.view(group);
  const frames = rewindRecords(state, endOffsets).map((record, at) =>
    frameCodec.create({
      kind: "command",
      term: hardState.term,
      index: index + 1 + at,
      baseOffset: nextOffset,
      span: 0,
      payload: entryPayloadOf(GROUPS, [record]),
    }),
  );
  // A snapshot ahead of the log means that the broker stopped between storing its leader's snapshot
  // and resetting its log. The reset is made up for here.
  const reset = index > lastIndex && { reset: { index, term, nextOffset } };
  await new Promise<void>((resolve) => {
    stopped.logs.write([{ group, frames, ...reset }], resolve);
  });
}

function rewindRecords(
  { groups }: GroupsState,
  endOffsets: ReadonlyMap<PartitionKey, number>,
): readonly GroupRecord[] {
  return [...groups].flatMap(([groupId, group]) => {
    const offsets = [...group.offsets].flatMap(([key, stored]) => {
      const { leaderEpoch: _, ...committed } = stored;
      const offset = endOffsets.get(key) ?? committed.offset;
      return offset < committed.offset ? [{ ...committed, ...parsePartitionKey(key), offset }] : [];
    });
    return offsets.length === 0 ? [] : [{ type: "offsets-committed", groupId, offsets }];
  });
}

function readGroups({ directory, logs }: StoppedDirectory, group: GroupNumber) {
  const snapshots = new StateSnapshotStore(directory.keyValue, snapshotPrefix(group));
  return replayWholeLog(GROUPS, snapshots, logs.view(group));
}
