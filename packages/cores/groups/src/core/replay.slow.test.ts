import type { GroupId, MemberId } from "@stratalog/base";
import { expect, it } from "vitest";
import { emptyGroups, type GroupsState } from "./group.ts";
import { MEMBERS_PER_GROUP_MAX } from "./limits.ts";
import type { GroupRecord } from "./records.ts";
import { replayGroups } from "./replay.ts";

const groupId = "billing" as GroupId;
const CHANGES = 2_500;

function joined(number: number): GroupRecord {
  const memberId = `00000000-0000-4000-8000-${String(number).padStart(12, "0")}` as MemberId;
  const timeouts = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 60_000 };
  return { type: "member-joined", groupId, memberId, clientId: "test", topics: [], ...timeouts };
}

/** Milliseconds for many changes of single members. */
function changeMembers(from: GroupsState): number {
  let state = from;
  const members = [...(state.groups.get(groupId)?.members.keys() ?? [])];
  const startMs = performance.now();
  for (let change = 0; change < CHANGES; change++) {
    const memberId = members[change % members.length]!;
    const place = { memberEpoch: 1, revision: change, state: "stable" as const };
    const nothing = { assigned: [], revoking: [] };
    state = replayGroups(state, {
      type: "member-assigned",
      groupId,
      memberId,
      ...place,
      ...nothing,
    });
  }
  return performance.now() - startMs;
}

it("changes one member of a full group about as fast as one of a small group", () => {
  const created: GroupRecord = { type: "group-created", groupId, assignor: "uniform", atMs: 0 };
  const groupOf = (size: number): GroupsState => {
    const members = Array.from({ length: size }, (_, number) => joined(number));
    return [created, ...members].reduce(replayGroups, emptyGroups());
  };
  const [small, full] = [groupOf(10), groupOf(MEMBERS_PER_GROUP_MAX)];
  changeMembers(small);
  // The best of many runs is one that no other process has interrupted.
  const bestMs = (state: GroupsState): number =>
    Math.min(...Array.from({ length: 8 }, () => changeMembers(state)));
  expect(bestMs(full) / bestMs(small)).toBeLessThan(8);
});
