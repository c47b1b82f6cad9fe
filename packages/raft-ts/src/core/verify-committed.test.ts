import { describe, expect, it } from "vitest";
import { MemoryStorage } from "../memory/memory-storage.ts";
import { ContradictionError } from "./assert.ts";
import type { Message } from "./messages.ts";
import { RaftNode } from "./raft-node.ts";
import type { Entry } from "./types.ts";

const FROM_LEADER = { from: 2, to: 1, term: 5 } as const;

function entriesOf(prevIndex: number, terms: readonly number[]): readonly Entry[] {
  return terms.map((term, at) => ({
    type: "normal",
    index: prevIndex + 1 + at,
    term,
    data: undefined,
  }));
}

/** Replica 1 in term 5, with the terms 1 1 2 2 3 in its log. */
function follower({ commit = 4, compacted = 0 } = {}): RaftNode {
  const storage = MemoryStorage.withVoters([1, 2, 3]);
  storage.append(entriesOf(0, [1, 1, 2, 2, 3]));
  storage.setHardState({ term: 5, vote: 0, commit });
  if (compacted > 0) storage.compact(compacted);
  return new RaftNode({ id: 1, storage, random: () => 0, verifyCommitted: true });
}

function append(prevIndex: number, prevTerm: number, ...terms: readonly number[]): Message {
  const entries = entriesOf(prevIndex, terms);
  return { type: "append", ...FROM_LEADER, prevIndex, prevTerm, commit: 0, entries };
}

function snapshot(index: number, term: number): Message {
  const { confState } = MemoryStorage.withVoters([1, 2, 3]).initialState();
  return {
    type: "snapshot",
    ...FROM_LEADER,
    snapshot: { index, term, confState, data: undefined },
  };
}

describe("a follower that verifies its committed entries", () => {
  it.each([
    ["another term before the entries", append(3, 1), 0],
    ["another term at the commit index", append(4, 4), 0],
    ["another term among the entries", append(1, 1, 1, 4), 0],
    ["an earlier term after the commit index", append(9, 1), 0],
    ["a later term below the start of the log", append(1, 1, 4), 3],
    ["a snapshot of another term below the commit index", snapshot(3, 4), 0],
    ["a snapshot of an earlier term above it", snapshot(9, 1), 0],
  ])("stops at %s", (_, message, compacted) => {
    const raft = follower({ compacted });
    expect(() => raft.step(message)).toThrow(ContradictionError);
    expect(raft.lastIndex).toBe(5);
  });

  it.each([
    ["an append below the commit index", append(1, 1, 1), 0, 2],
    ["an append that replaces an uncommitted entry", append(2, 1, 2, 2, 4, 4), 0, 6],
    ["an append below the start of the log", append(1, 1, 1), 3, 3],
    ["a snapshot below the commit index", snapshot(3, 2), 0, 3],
  ])("acknowledges of %s no more than it could compare", (_, message, compacted, index) => {
    const raft = follower({ compacted });
    raft.step(message);
    expect(raft.ready().messages.at(-1)).toMatchObject({ reject: false, index });
  });

  it("does not blame a deposed leader for what a later term has committed", () => {
    const raft = follower();
    const log = { lastIndex: 6, lastTerm: 6, commit: 5, commitTerm: 3 };
    raft.step({ type: "pre-vote-request", from: 3, to: 1, term: 7, force: false, ...log });
    raft.step(append(4, 2, 5));
    expect(raft.status()).toMatchObject({ term: 6, commit: 5 });
  });
});
