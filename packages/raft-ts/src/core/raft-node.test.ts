// The results of the methods and the limits, for one replica or a small group. Scripts in testdata
// cover elections, replication and membership.
import { describe, expect, it } from "vitest";
import { TestGroup } from "../testing/test-group.ts";
import { MemoryStorage } from "../memory/memory-storage.ts";
import { RaftInvariantError } from "./assert.ts";
import type { Message } from "./messages.ts";
import { RaftNode } from "./raft-node.ts";

const small = Uint8Array.of(1);

function count(messages: readonly Message[], type: Message["type"]): number {
  return messages.filter((message) => message.type === type).length;
}

describe("proposals", () => {
  it("get an index and a term on the leader", () => {
    const group = new TestGroup(3);
    const leader = group.elect(1);
    expect(leader.lastIndex).toBe(1);
    expect(leader.propose(small)).toEqual({ accepted: true, index: 2, term: 1 });
    expect(leader.proposeBatch([small, small])).toEqual({ accepted: true, index: 4, term: 1 });
    group.settle();
    for (const id of [1, 2, 3])
      expect(group.at(id).applied.map((e) => e.index)).toEqual([1, 2, 3, 4]);
  });

  it("are refused without a leader, and by a follower", () => {
    const group = new TestGroup(3);
    expect(group.node(2).propose(small)).toEqual({ accepted: false, reason: "no-leader" });
    group.elect(1);
    expect(group.node(2).propose(small)).toEqual({ accepted: false, reason: "not-leader" });
  });

  it("are forwarded by a follower when that is enabled, without an index", () => {
    const group = new TestGroup(3, { disableProposalForwarding: false });
    group.elect(1);
    const result = group.node(2).propose(small);
    expect(result).toEqual({ accepted: true, index: undefined, term: undefined });
    group.settle();
    expect(group.at(3).applied).toHaveLength(2);
  });

  it("are refused above the uncommitted limit, but one entry of any size is accepted", () => {
    const group = new TestGroup(3, { maxUncommittedBytes: 10 });
    const leader = group.elect(1);
    expect(leader.propose(new Uint8Array(100)).accepted).toBe(true);
    expect(leader.propose(small)).toEqual({ accepted: false, reason: "too-many-bytes" });
    group.settle();
    expect(leader.propose(small).accepted).toBe(true);
  });

  it("of one Ready leave in one message per follower", () => {
    const group = new TestGroup(3);
    const leader = group.elect(1);
    for (let i = 0; i < 5; i++) leader.propose(small);
    const ready = leader.ready();
    expect(count(ready.messages, "append")).toBe(2);
    expect(ready.entries).toHaveLength(5);
    leader.advance(ready);
  });

  it("are refused by a leader that still leads after its own removal", () => {
    const group = new TestGroup(3, { stepDownOnRemoval: false });
    const leader = group.elect(1);
    const changes = [{ kind: "remove", replica: 1 }] as const;
    leader.proposeConfChange({ transition: "auto", changes });
    group.settle();
    expect(leader.role).toBe("leader");
    expect(leader.propose(small)).toEqual({ accepted: false, reason: "removed" });
  });

  it("of a batch must not be empty", () => {
    expect(() => new TestGroup(1).node(1).proposeBatch([])).toThrow(RangeError);
  });
});

describe("a configuration change that may not start", () => {
  it.each(["joint-explicit", "joint-implicit"] as const)(
    "is an empty %s one in a joint configuration",
    (transition) => {
      const group = new TestGroup(3);
      const leader = group.elect(1);
      const changes = [{ kind: "remove", replica: 3 }] as const;
      leader.proposeConfChange({ transition: "joint-explicit", changes });
      group.settle();
      const result = leader.proposeConfChange({ transition, changes: [] });
      group.settle();
      expect(result).toMatchObject({ refusedChange: "must-leave-joint" });
    },
  );

  it.each([
    ["remove", 1],
    ["remove", 3],
    ["add-learner", 1],
    ["add-learner", 3],
  ] as const)("is one that leaves no voter (%s, %i voters)", (kind, size) => {
    const group = new TestGroup(size);
    const changes = [...group.replicas.keys()].map((replica) => ({ kind, replica }));
    const result = group.elect(1).proposeConfChange({ transition: "auto", changes });
    group.settle();
    expect(result).toMatchObject({ refusedChange: "no-voters-left" });
  });

  it("is replaced by an empty entry, with the reason", () => {
    const group = new TestGroup(3);
    const leader = group.elect(1);
    const leave = leader.proposeConfChange({ transition: "auto", changes: [] });
    expect(leave).toEqual({ accepted: true, index: 2, term: 1, refusedChange: "not-joint" });
    const add = { transition: "auto", changes: [{ kind: "add-learner", replica: 4 }] } as const;
    expect(leader.proposeConfChange(add)).toEqual({ accepted: true, index: 3, term: 1 });
    const second = leader.proposeConfChange(add);
    expect(second).toMatchObject({ index: 4, refusedChange: "unapplied-change" });
    group.settle();
    expect(group.at(2).applied.map((entry) => entry.type)).toEqual([
      "normal",
      "normal",
      "conf-change",
      "normal",
    ]);
    expect(group.node(2).status().confState.learners).toEqual([4]);
  });
});

describe("a new leader", () => {
  it("starts no configuration change while it may have inherited one", () => {
    const group = new TestGroup(3, { preVote: false });
    const old = group.elect(1);
    const learner = { kind: "add-learner", replica: 4 } as const;
    old.proposeConfChange({ transition: "auto", changes: [learner] });
    // All replicas get the entry, and the old leader gets no message.
    group.loses = ({ to }) => to === 1;
    group.settle();
    for (const id of [2, 3]) group.node(id).forgetLeader();
    group.node(2).campaign();
    while (group.node(2).role !== "leader") {
      for (const id of [2, 3]) group.work(id);
      for (const message of group.messages.splice(0))
        group.replicas.get(message.to)?.raft.step(message);
    }
    const second = { transition: "auto", changes: [{ ...learner, replica: 5 }] } as const;
    const refused = { accepted: true, refusedChange: "unapplied-change" };
    expect(group.node(2).proposeConfChange(second)).toMatchObject(refused);
    group.settle();
    expect(group.node(2).proposeConfChange(second)).not.toHaveProperty("refusedChange");
  });
});

describe("the loop", () => {
  it("has one open Ready at a time", () => {
    const { raft } = new TestGroup(1).at(1);
    raft.campaign();
    const ready = raft.ready();
    expect(() => raft.ready()).toThrow(RaftInvariantError);
    raft.advance(ready);
    expect(() => raft.advance(ready)).toThrow(RaftInvariantError);
  });

  it("needs a sync for entries and votes, and none for a commit hint", () => {
    const group = new TestGroup(1, { preVote: false });
    group.elect(1);
    const [candidate, leader, commit] = group.at(1).readies;
    expect([candidate?.mustSync, leader?.mustSync, commit?.mustSync]).toEqual([true, true, false]);
    expect(commit?.hardState).toEqual({ term: 1, vote: 1, commit: 1 });
  });

  it("leaves out the committed entries that the application has applied already", () => {
    const group = new TestGroup(1, { preVote: false });
    const leader = group.elect(1);
    leader.proposeBatch([small, small, small]);
    const ready = leader.ready();
    group.at(1).storage.append(ready.entries);
    leader.advance(ready);
    leader.skipApplied(3);
    expect(leader.ready().committedEntries.map(({ index }) => index)).toEqual([4]);
  });

  it("has no Ready without an input", () => {
    const group = new TestGroup(3);
    group.elect(1);
    for (const { raft } of group.replicas.values()) expect(raft.hasReady()).toBe(false);
    group.tick(2, 1);
    expect(group.node(2).hasReady()).toBe(false);
    group.tick(1, 1);
    expect(count(group.node(1).ready().messages, "heartbeat")).toBe(2);
  });
});

describe("a message that does not belong here", () => {
  it("is refused when only a local worker may send it", () => {
    const { raft } = new TestGroup(3).at(1);
    const answer = {
      type: "storage-apply-response",
      from: 2,
      to: 1,
      term: 0,
      entries: [],
    } as const;
    expect(raft.step(answer)).toBe("not-a-peer-message");
  });

  it("is refused when it is a response of an unknown replica", () => {
    const { raft } = new TestGroup(3).at(1);
    const answer = {
      type: "heartbeat-response",
      from: 9,
      to: 1,
      term: 0,
      readSequence: 0,
    } as const;
    expect(raft.step(answer)).toBe("unknown-sender");
  });

  it("has no effect in an earlier term, but its leader learns the later one", () => {
    const group = new TestGroup(3);
    group.elect(1);
    group.loses = ({ from, to }) => from === 1 || to === 1;
    group.node(2).forgetLeader();
    group.node(3).forgetLeader();
    group.elect(2);
    group.loses = () => false;
    expect(group.node(1).role).toBe("leader");
    group.tick(1, 1);
    group.settle();
    expect([group.node(1).role, group.node(1).term]).toEqual(["follower", 2]);
  });
});

describe("a restart", () => {
  it("clamps the commit hint", () => {
    const storage = MemoryStorage.withVoters([1, 2]);
    storage.append([{ type: "normal", index: 1, term: 1, data: undefined }]);
    storage.setHardState({ term: 1, vote: 1, commit: 7 });
    const ahead = new RaftNode({ id: 1, storage, random: () => 0 });
    expect(ahead.commitIndex).toBe(1);
    storage.setHardState({ term: 1, vote: 1, commit: 0 });
    const behind = new RaftNode({ id: 1, storage, random: () => 0, applied: 1 });
    expect([behind.commitIndex, behind.appliedIndex]).toEqual([1, 1]);
  });

  it("stops when the application is ahead of the log", () => {
    const storage = MemoryStorage.withVoters([1]);
    expect(() => new RaftNode({ id: 1, storage, random: () => 0, applied: 3 })).toThrow(
      "applied 3",
    );
  });
});
