import { describe, expect, it } from "vitest";
import { TestGroup } from "../testing/test-group.ts";

describe("reads", () => {
  it("of a single voter wait for its own term too", () => {
    const group = new TestGroup(1, { preVote: false });
    group.node(1).campaign();
    group.work(1);
    expect(group.node(1).role).toBe("leader");
    expect(group.node(1).readIndex(1)).toEqual({ accepted: true });
    expect(group.node(1).ready().readStates).toEqual([]);
  });

  it("share a round of heartbeats and come back in order", () => {
    const group = new TestGroup(3);
    const leader = group.elect(1);
    for (const context of [1, 2, 3]) leader.readIndex(context);
    group.settle();
    const reads = group.at(1).readies.flatMap((ready) => ready.readStates);
    expect(reads.map(({ context }) => context)).toEqual([1, 2, 3]);
  });

  it("are confirmed by a majority, not by one response", () => {
    const group = new TestGroup(5);
    const leader = group.elect(1);
    leader.readIndex(1);
    const readStates = () => group.at(1).readies.flatMap((ready) => ready.readStates);
    group.loses = ({ from, type }) => type === "heartbeat-response" && from !== 2;
    group.settle();
    expect(readStates()).toEqual([]);
    group.loses = ({ from, type }) => type === "heartbeat-response" && from !== 3;
    group.tick(1, 1);
    group.settle();
    expect(readStates()).toEqual([{ index: 1, context: 1 }]);
  });

  it("are not answered by a deposed leader", () => {
    const group = new TestGroup(3);
    const old = group.elect(1);
    group.loses = ({ from, to }) => from === 1 || to === 1;
    for (const id of [2, 3]) group.node(id).forgetLeader();
    group.elect(2);
    old.readIndex(1);
    group.settle();
    group.loses = () => false;
    group.tick(1, 1);
    group.settle();
    expect(group.at(1).readies.flatMap((ready) => ready.readStates)).toEqual([]);
  });

  it.each(["remove", "add-learner"] as const)(
    "are not answered by a deposed leader that left one voter (%s)",
    (kind) => {
      const group = new TestGroup(2, { stepDownOnRemoval: false });
      const old = group.elect(1);
      old.proposeConfChange({ transition: "auto", changes: [{ kind, replica: 1 }] });
      group.settle();
      group.loses = () => true;
      expect([old.role, group.elect(2).role]).toEqual(["leader", "leader"]);
      old.readIndex(1);
      group.settle();
      expect(group.at(1).readies.flatMap((ready) => ready.readStates)).toEqual([]);
    },
  );

  it("are answered by the only voter of a joint configuration", () => {
    const group = new TestGroup(1);
    const leader = group.elect(1);
    const changes = [{ kind: "add-learner", replica: 2 }] as const;
    leader.proposeConfChange({ transition: "joint-explicit", changes });
    group.settle();
    leader.readIndex(1);
    expect(leader.ready().readStates).toEqual([{ index: 2, context: 1 }]);
  });

  it("stop at their limit, and without a leader", () => {
    const group = new TestGroup(3, { maxPendingReads: 1 });
    expect(group.node(1).readIndex(1)).toEqual({ accepted: false, reason: "no-leader" });
    const leader = group.elect(1);
    expect(leader.readIndex(1).accepted).toBe(true);
    expect(leader.readIndex(2)).toEqual({ accepted: false, reason: "too-many-reads" });
  });

  it("with a lease are answered at once", () => {
    const group = new TestGroup(3, { readMode: "lease" });
    const leader = group.elect(1);
    leader.readIndex(5);
    expect(leader.ready().readStates).toEqual([{ index: 1, context: 5 }]);
  });
});
