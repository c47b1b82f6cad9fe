import { describe, expect, it } from "vitest";
import { emptyGroups } from "../group.ts";
import { ownersOf } from "../owned-partitions.ts";
import { replayGroups } from "../replay.ts";
import { batchLength, handleMemberBatch } from "./member-batch.ts";

const groupId = "billing";
const topics = { byName: () => ({ topicId: "orders", partitionCount: 200 }) };
const subscription = {
  clientId: "test",
  topics: ["orders"],
  sessionTimeoutMs: 45_000,
  rebalanceTimeoutMs: 60_000,
  assignor: "uniform",
};
const of = (number) => ({
  groupId,
  memberId: `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`,
  memberEpoch: 0,
  owned: new Set(),
});
const join = (number, rest?) => ({
  type: "join",
  ...of(number),
  revision: 0,
  ...subscription,
  ...rest,
});
const poll = (number, rest?) => ({
  type: "poll",
  ...of(number),
  isFull: true,
  subscription: { ...subscription, ...rest },
});
const leave = (number) => ({ type: "leave", ...of(number) });
const many = (length, make) => Array.from({ length }, (_, number) => make(number));

function run(commands, before = emptyGroups()) {
  const context = { nowMs: 7, topics, canTell: () => false };
  const { records, response } = handleMemberBatch(before, { groupId, commands }, context);
  const state = records.reduce(replayGroups, before);
  return { records, response, state, group: state.groups.get(groupId) };
}

describe("a batch of members' commands", () => {
  it.each([
    ["native", join],
    ["Kafka", poll],
  ])("writes two records for each %s member that joins, and one when it leaves", (_, make) => {
    const joined = run(many(100, make));
    expect(joined.records).toHaveLength(204);
    expect(joined.response).toMatchObject(many(100, () => ({ response: { memberEpoch: 1 } })));
    expect(ownersOf(joined.group).size).toBe(200);
    const left = run(many(100, leave), joined.state);
    expect(left.records).toHaveLength(103);
    expect(left.group.emptySinceMs).toBe(7);
  });

  it("refuses single commands, and carries out the others", () => {
    const named = { instanceId: "one" };
    const { response, group } = run([leave(0), poll(1, named), join(2, named)]);
    const unknown = { code: "UNKNOWN_MEMBER" };
    expect(response).toMatchObject([unknown, unknown, { ok: true }]);
    expect([...group.members.values()].map(({ assigned }) => assigned.size)).toEqual([200]);
  });

  it("ends before the next command of a joining member, and at its limits", () => {
    expect(batchLength([leave(0), join(0), poll(1), leave(1)])).toBe(3);
    expect(batchLength(many(300, leave))).toBe(250);
    expect(batchLength(many(9, (number) => join(number, { topics: many(1_000, String) })))).toBe(3);
  });
});
