import type { GroupId, MemberId, TopicId } from "@stratalog/base";
import { beforeEach, expect, it } from "vitest";
import type { CommitOffsets } from "./commands/commit-offsets.ts";
import { emptyGroups, type GroupsState } from "./group.ts";
import { type GroupCommand, handleGroupCommand } from "./group-command.ts";
import { PENDING_WRITERS_MAX } from "./limits.ts";
import { pendingWriter } from "./pending-offsets.ts";
import { replayGroups } from "./replay.ts";
import { groupsFormat, offsetFields } from "./snapshot.ts";

const [BILLING, MAIL] = ["billing", "mail"] as [GroupId, GroupId];
const PRODUCER = 2 ** 52 + 7;
const WITHIN = { transaction: { producerId: PRODUCER, epoch: 3 } };
const EXPIRE = { type: "expire-groups", retentionMs: 0 } as const;

let state: GroupsState;

beforeEach(() => {
  state = emptyGroups();
});

/** The response, or the code of the refusal. */
function run(command: GroupCommand) {
  const topics = {
    byName: (name: string) => ({ topicId: `id-${name}` as TopicId, partitionCount: 2 }),
    matches: () => false,
    namesWithPrefix: () => [],
  };
  const result = handleGroupCommand(state, command, { nowMs: 1_000, topics });
  if (!result.ok) return result.code;
  state = result.records.reduce(replayGroups, state);
  return result.response;
}

function commit(offset: number, rest: Partial<CommitOffsets> = {}) {
  const offsets = [{ topic: "orders", partition: 0, offset, metadata: "" }];
  return run({ type: "commit-offsets", groupId: BILLING, offsets, ...rest });
}

function end(outcome: "committed" | "aborted") {
  return run({ type: "end-transaction", producerId: PRODUCER, outcome });
}

function committed(groupId = BILLING): readonly number[] {
  return offsetFields(state.groups.get(groupId)!).map(({ offset }) => offset);
}

it("one end commits a producer's offsets in all groups, also after a snapshot", () => {
  commit(5, WITHIN);
  commit(6, { ...WITHIN, groupId: MAIL });
  const loaded = groupsFormat.decodeSnapshot(groupsFormat.encodeSnapshot(state));
  state = loaded.ok ? loaded.value : emptyGroups();
  expect([committed(), committed(MAIL), pendingWriter(state, PRODUCER)?.epoch]).toEqual([
    [],
    [],
    3,
  ]);
  end("committed");
  expect([committed(), committed(MAIL)]).toEqual([[5], [6]]);
  const ended = state;
  end("committed");
  expect(state).toBe(ended);
});

it("an aborted transaction leaves no byte in the snapshot", () => {
  commit(5);
  const before = groupsFormat.encodeSnapshot(state);
  commit(6, WITHIN);
  end("aborted");
  expect(groupsFormat.encodeSnapshot(state)).toEqual(before);
});

it("a commit that forgets an offset also displaces a pending one", () => {
  commit(5, WITHIN);
  commit(-1);
  end("committed");
  expect(committed()).toEqual([]);
});

it("a group with pending offsets neither expires nor is deleted, and keeps its offsets", () => {
  commit(4);
  commit(5, WITHIN);
  expect(run(EXPIRE)).toMatchObject({ deletedCount: 0 });
  expect(run({ type: "delete-group", groupId: BILLING })).toBe("GROUP_NOT_EMPTY");
  const partitions = [{ topic: "orders", partitions: [0] }];
  const deletion = { groupId: BILLING, partitions, readByClassic: [] };
  expect(run({ type: "delete-offsets", ...deletion })).toEqual({ subscribed: ["orders"] });
  end("committed");
  expect(committed()).toEqual([5]);
  expect(run(EXPIRE)).toMatchObject({ deletedCount: 1 });
});

it("a topic without subscribers does not expire while it has a pending offset", () => {
  commit(4);
  commit(5, WITHIN);
  run({
    type: "join",
    groupId: BILLING,
    memberId: "00000000-0000-4000-8000-00000000000a" as MemberId,
    memberEpoch: 0,
    revision: 0,
    clientId: "test",
    topics: ["returns"],
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 60_000,
    assignor: "uniform",
    owned: new Set(),
  });
  run(EXPIRE);
  end("committed");
  expect(committed()).toEqual([5]);
  run(EXPIRE);
  expect(committed()).toEqual([]);
});

it("a coordinator that is full of open transactions serves those, and refuses another", () => {
  commit(5, WITHIN);
  let { pendingWriters } = state;
  for (let id = 1; id < PENDING_WRITERS_MAX; id++) pendingWriters = pendingWriters.with(id, [MAIL]);
  state = { ...state, pendingWriters };
  expect(commit(6, { transaction: { producerId: 0, epoch: 0 } })).toBe("TRANSACTION_LIMIT");
  expect(commit(6, WITHIN)).toEqual({});
});
