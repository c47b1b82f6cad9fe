import { describe, expect, it } from "vitest";
import { MemoryStorage } from "../memory/memory-storage.ts";
import { resolveOptions } from "./options.ts";
import { RaftNode } from "./raft-node.ts";
import { APPEND_WORKER, NO_LIMIT } from "./types.ts";

describe("options", () => {
  const base = { id: 1, storage: new MemoryStorage(), random: () => 0 };

  it.each([
    ["id 0", { id: 0 }],
    ["an id of a local worker", { id: APPEND_WORKER }],
    ["no heartbeats", { heartbeatTicks: 0 }],
    ["elections as often as heartbeats", { electionTicks: 2, heartbeatTicks: 2 }],
    ["an applied index below zero", { applied: -1 }],
    ["an empty window", { maxInflightMessages: 0 }],
    ["a window smaller than a message", { maxInflightBytes: 10, maxBytesPerMessage: 20 }],
    ["lease reads without a quorum check", { readMode: "lease", checkQuorum: false } as const],
  ])("refuse %s", (_, wrong) => {
    expect(() => new RaftNode({ ...base, ...wrong })).toThrow(RangeError);
  });

  it("have the defaults that their comments name", () => {
    expect(resolveOptions(base)).toEqual({
      ...base,
      electionTicks: 10,
      heartbeatTicks: 1,
      applied: 0,
      asyncStorageWrites: false,
      preVote: true,
      checkQuorum: true,
      readMode: "quorum",
      maxBytesPerMessage: 512 * 1024,
      maxInflightMessages: 64,
      maxInflightBytes: NO_LIMIT,
      maxUncommittedBytes: NO_LIMIT,
      maxCommittedBytesPerReady: 512 * 1024,
      coalesceAppends: true,
      announceCommits: true,
      maxPendingReads: 10_000,
      disableProposalForwarding: true,
      disableConfChangeValidation: false,
      stepDownOnRemoval: true,
      verifyCommitted: false,
    });
  });
});
