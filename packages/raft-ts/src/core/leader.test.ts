import { describe, expect, it } from "vitest";
import { MemoryStorage } from "../memory/memory-storage.ts";
import type { Message } from "./messages.ts";
import type { RaftOptions } from "./options.ts";
import { RaftNode } from "./raft-node.ts";
import type { Status } from "./status.ts";
import { type ConfChange, type ConfChangeStep, EMPTY_CONF_STATE, type ReplicaId } from "./types.ts";

/** Replica 1, leading 2 and 3 in term 1, with a storage that finishes at once. */
class Leader {
  readonly storage = MemoryStorage.withVoters([1, 2, 3]);
  readonly raft: RaftNode;

  constructor(options: Omit<RaftOptions, "id" | "storage" | "random"> = {}) {
    const { storage } = this;
    this.raft = new RaftNode({ id: 1, storage, random: () => 0, preVote: false, ...options });
    this.raft.campaign();
    this.work();
    this.raft.step({ type: "vote-response", from: 2, to: 1, term: 1, reject: false });
    this.work();
    this.acknowledge(2, 1);
    this.acknowledge(3, 1);
    this.work();
  }

  /** Does all pending work; returns the sent messages. */
  work(): readonly Message[] {
    const sent: Message[] = [];
    while (this.raft.hasReady()) {
      const ready = this.raft.ready();
      this.storage.append(ready.entries);
      if (ready.hardState !== undefined) this.storage.setHardState(ready.hardState);
      sent.push(...ready.messages);
      for (const entry of ready.committedEntries) {
        if (entry.type === "conf-change") this.raft.applyConfChange(entry.change);
      }
      this.raft.advance(ready);
    }
    return sent;
  }

  acknowledge(from: ReplicaId, index: number): void {
    const hints = { reject: false, hintIndex: 0, hintTerm: 0 };
    this.raft.step({ type: "append-response", from, to: 1, term: 1, index, ...hints });
  }

  progressOf(id: ReplicaId): Status["progress"][number] | undefined {
    return this.raft.status().progress.find((progress) => progress.id === id);
  }
}

describe("a leader", () => {
  it("replicates to itself from the start", () => {
    const storage = MemoryStorage.withVoters([1]);
    const raft = new RaftNode({ id: 1, storage, random: () => 0, preVote: false });
    raft.campaign();
    raft.advance(raft.ready());
    expect(raft.role).toBe("leader");
    expect(raft.status().progress[0]?.state).toBe("replicate");
  });

  it("ends a probe only by a current response", () => {
    const leader = new Leader();
    leader.raft.propose(Uint8Array.of(1));
    leader.work();
    leader.acknowledge(2, 2);
    leader.raft.reportUnreachable(2);
    expect(leader.progressOf(2)?.state).toBe("probe");
    leader.acknowledge(2, 1);
    expect(leader.progressOf(2)?.state).toBe("probe");
    leader.acknowledge(2, 2);
    expect(leader.progressOf(2)?.state).toBe("replicate");
  });

  it("sends to a new member at once", () => {
    const leader = new Leader();
    leader.raft.proposeConfChange({
      transition: "auto",
      changes: [{ kind: "add-learner", replica: 4 }],
    });
    leader.work();
    leader.acknowledge(2, 2);
    expect(leader.work().some(({ type, to }) => type === "append" && to === 4)).toBe(true);
  });

  it("fills the window at once when a message holds less than what is missing", () => {
    const leader = new Leader({ maxBytesPerMessage: 0 });
    for (let i = 0; i < 4; i++) leader.raft.propose(Uint8Array.of(i));
    leader.work();
    leader.acknowledge(2, 2);
    const sent = leader.work().filter(({ type, to }) => type === "append" && to === 2);
    expect(sent).toMatchObject([{ prevIndex: 2 }, { prevIndex: 3 }, { prevIndex: 4 }]);
  });

  it("takes a configuration change at its limit of uncommitted bytes", () => {
    const { raft } = new Leader({ maxUncommittedBytes: 1 });
    raft.propose(Uint8Array.of(1));
    expect(raft.propose(Uint8Array.of(2))).toMatchObject({ reason: "too-many-bytes" });
    const changes = [{ kind: "add-learner", replica: 4 }] as const;
    const result = raft.proposeConfChange({ transition: "auto", changes });
    expect(result).toEqual({ accepted: true, index: 3, term: 1 });
  });

  it("begins no transfer to a learner", () => {
    const { raft } = new Leader();
    raft.applyConfState({ ...EMPTY_CONF_STATE, voters: [1, 2], learners: [3] });
    raft.transferLeadership(3);
    expect(raft.propose(Uint8Array.of(1))).toMatchObject({ accepted: true });
  });

  it("heartbeats at its own pace, and drops a transfer that takes an election timeout", () => {
    const leader = new Leader();
    leader.raft.propose(Uint8Array.of(1));
    leader.raft.transferLeadership(3);
    expect(leader.raft.propose(Uint8Array.of(2))).toMatchObject({ reason: "transferring" });
    for (let i = 0; i < 10; i++) leader.raft.tick();
    expect(leader.raft.propose(Uint8Array.of(2))).toMatchObject({ accepted: true });
  });
});

/** Whether an append without entries gave `to` this commit index. */
function tells(sent: readonly Message[], to: ReplicaId, commit: number): boolean {
  return sent.some(
    (message) => message.type === "append" && message.to === to && message.commit === commit,
  );
}

describe("a leader that does not announce commits", () => {
  it("announces them to one follower while that is asked for", () => {
    const leader = new Leader({ announceCommits: false });
    const commit = (index, isOn) => {
      leader.raft.announceCommitsTo(3, isOn);
      leader.raft.propose(Uint8Array.of(1));
      leader.work();
      leader.acknowledge(2, index);
      leader.acknowledge(3, index);
      return leader.work();
    };
    expect(commit(2, true)).toMatchObject([{ type: "append", to: 3, commit: 2, entries: [] }]);
    expect(commit(3, false)).toEqual([]);
    leader.raft.announceCommitsTo(3, true);
    expect(leader.work()).toMatchObject([{ type: "append", to: 3, commit: 3, entries: [] }]);
  });

  it("sends them with the next entries or heartbeat", () => {
    const leader = new Leader({ announceCommits: false });
    leader.raft.propose(Uint8Array.of(1));
    leader.work();
    leader.acknowledge(2, 2);
    leader.acknowledge(3, 2);
    expect(leader.raft.commitIndex).toBe(2);
    expect(leader.work()).toEqual([]);
    leader.raft.propose(Uint8Array.of(2));
    const appends = leader.work().filter(({ type }) => type === "append");
    expect(appends).toMatchObject([
      { to: 2, commit: 2 },
      { to: 3, commit: 2 },
    ]);
    leader.acknowledge(2, 3);
    leader.raft.tick();
    // The commit index for a follower stays below its known match.
    expect(leader.work()).toMatchObject([
      { type: "heartbeat", to: 2, commit: 3 },
      { type: "heartbeat", to: 3, commit: 2 },
    ]);
  });
});

describe("a read at a leader", () => {
  it("is confirmed at once by one of two followers", () => {
    const leader = new Leader();
    leader.raft.readIndex(7);
    const asked = leader.work().filter(({ type }) => type === "heartbeat");
    expect(asked).toMatchObject([
      { to: 2, readSequence: 1 },
      { to: 3, readSequence: 1 },
    ]);
    const answer = { type: "heartbeat-response", from: 3, to: 1, term: 1 } as const;
    leader.raft.step({ ...answer, readSequence: 1 });
    expect(leader.raft.ready().readStates).toEqual([{ index: 1, context: 7 }]);
  });
});

describe("a leader's state of a follower", () => {
  it("assumes that it missed a commit index when a later heartbeat had a lower one", () => {
    const leader = new Leader();
    leader.raft.propose(Uint8Array.of(1));
    leader.work();
    leader.acknowledge(2, 2);
    // Sends commit index 2 to replica 3; assume that this message is lost.
    expect(tells(leader.work(), 3, 2)).toBe(true);
    leader.raft.tick();
    const heartbeats = leader.work().filter(({ type }) => type === "heartbeat");
    expect(heartbeats).toContainEqual(expect.objectContaining({ to: 3, commit: 1 }));
    leader.acknowledge(3, 2);
    expect(tells(leader.work(), 3, 2)).toBe(true);
  });

  it.each([
    ["delivered", 3],
    ["failed", 1],
  ] as const)("after a snapshot that was %s is that it needs %i next", (outcome, next) => {
    const leader = leaderThatSentSnapshot();
    expect(leader.progressOf(3)).toMatchObject({ state: "snapshot", next: 3 });
    leader.raft.reportSnapshot(3, outcome);
    expect(leader.progressOf(3)).toMatchObject({ state: "probe", next, isPaused: true });
  });

  it("is reset when the follower is removed and added again, not when it is promoted or demoted", () => {
    const leader = new Leader();
    leader.raft.applyConfChange(oneStep("add-learner", 4));
    leader.acknowledge(4, 1);
    leader.raft.applyConfChange(oneStep("add-voter", 4));
    expect(leader.progressOf(4)?.match).toBe(1);
    leader.raft.applyConfChange(oneStep("add-learner", 4));
    expect(leader.progressOf(4)?.match).toBe(1);
    leader.raft.applyConfChange(oneStep("remove", 4));
    leader.raft.applyConfChange(oneStep("add-learner", 4));
    expect(leader.progressOf(4)?.match).toBe(0);
  });
});

function oneStep(kind: ConfChangeStep["kind"], replica: ReplicaId): ConfChange {
  return { transition: "auto", changes: [{ kind, replica }] };
}

/** Its log is dropped through entry 2, and replica 3, which joins, has none of it. */
function leaderThatSentSnapshot(): Leader {
  const leader = new Leader();
  leader.raft.applyConfChange(oneStep("remove", 3));
  leader.raft.propose(Uint8Array.of(1));
  leader.work();
  leader.acknowledge(2, 2);
  leader.work();
  const voters = { ...EMPTY_CONF_STATE, voters: [1, 2, 3] };
  leader.storage.createSnapshot(2, voters, Uint8Array.of(1));
  leader.storage.compact(2);
  leader.raft.applyConfChange(oneStep("add-voter", 3));
  expect(leader.work()).toContainEqual(expect.objectContaining({ type: "snapshot", to: 3 }));
  return leader;
}

describe("a new leader", () => {
  it("gives its followers a whole election timeout, however long its candidacy took", () => {
    const storage = MemoryStorage.withVoters([1, 2, 3]);
    const raft = new RaftNode({ id: 1, storage, random: () => 0, preVote: false });
    raft.campaign();
    for (let i = 0; i < 9; i++) raft.tick();
    raft.advance(raft.ready());
    raft.step({ type: "vote-response", from: 2, to: 1, term: 1, reject: false });
    expect(raft.role).toBe("leader");
    for (let i = 0; i < 9; i++) raft.tick();
    expect(raft.role).toBe("leader");
    raft.tick();
    expect(raft.role).toBe("follower");
  });

  it("frees the uncommitted bytes of an applied entry once", () => {
    const bytes = new Uint8Array(100);
    const leader = new Leader({ maxUncommittedBytes: 150 });
    leader.raft.propose(bytes);
    leader.work();
    leader.acknowledge(2, 2);
    leader.work();
    expect(leader.raft.propose(bytes)).toMatchObject({ accepted: true });
    leader.work();
    expect(leader.raft.propose(bytes)).toMatchObject({ reason: "too-many-bytes" });
  });
});

describe("an idle replica", () => {
  it("is a leader that has applied everything, like all its followers", () => {
    const leader = new Leader();
    expect(leader.raft.isSettled()).toBe(true);
    leader.raft.propose(Uint8Array.of(1));
    expect(leader.raft.isSettled()).toBe(false);
    leader.work();
    leader.acknowledge(2, 2);
    leader.work();
    expect(leader.raft.isSettled()).toBe(false);
    expect(leader.raft.isSettled((id) => id === 3)).toBe(true);
    leader.acknowledge(3, 2);
    leader.work();
    expect(leader.raft.isSettled()).toBe(true);
  });

  it("replicates to its followers: a probed one may miss entries", () => {
    const leader = new Leader();
    leader.raft.reportUnreachable(3);
    expect(leader.raft.isSettled()).toBe(false);
    expect(leader.raft.isSettled((id) => id === 3)).toBe(true);
  });

  it("has no pending read or transfer", () => {
    const reading = new Leader();
    reading.raft.readIndex(1);
    expect(reading.raft.isSettled()).toBe(false);
    const handing = new Leader();
    handing.raft.transferLeadership(2);
    expect(handing.raft.isSettled()).toBe(false);
  });

  it("follows a known leader, with everything applied", () => {
    const storage = MemoryStorage.withVoters([1, 2, 3]);
    storage.append([{ type: "normal", index: 1, term: 1, data: Uint8Array.of(1) }]);
    storage.setHardState({ term: 1, vote: 2, commit: 0 });
    const raft = new RaftNode({ id: 1, storage, random: () => 0 });
    expect(raft.isSettled()).toBe(false);
    raft.step({ type: "heartbeat", from: 2, to: 1, term: 1, commit: 0, readSequence: 0 });
    expect(raft.isSettled()).toBe(false);
    raft.step({ type: "heartbeat", from: 2, to: 1, term: 1, commit: 1, readSequence: 0 });
    raft.advance(raft.ready());
    expect(raft.isSettled()).toBe(true);
    raft.forgetLeader();
    expect(raft.isSettled()).toBe(false);
  });

  it("is not a candidate", () => {
    const storage = MemoryStorage.withVoters([1, 2, 3]);
    const raft = new RaftNode({ id: 1, storage, random: () => 0 });
    raft.campaign();
    raft.advance(raft.ready());
    expect(raft.isSettled()).toBe(false);
  });
});
