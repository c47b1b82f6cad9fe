import type { GroupNumber } from "@stratalog/base";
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
import { snapshotPrefix } from "../coordinator/coordinator-replica.ts";
import type { SurveyedOffset } from "./directory-survey.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

const GROUPS = { name: "groups", initialState: emptyGroups, replay: replayGroups, ...groupsFormat };

/** The highest offset of each partition that a group of one coordinator has committed. */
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
 * Sets committed offsets back to the ends of partitions that have lost records: new records take
 * those offsets, and the groups would skip them. Appends to the coordinator's log in its current
 * term, in which no other replica may have entries.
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
  // The broker ended after it had stored a leader's snapshot, and before that replaced its log.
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
