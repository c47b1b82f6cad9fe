import {
  type BrokerId,
  brokerId,
  type PartitionNumber,
  type ReplicaEpoch,
  replicaNumber,
} from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ledPartition } from "./led-partition.ts";
import type { RunningReplica } from "./hosting.ts";

const EPOCH = 1 as ReplicaEpoch;

/** The fields used of a replica that leads partition 3 of "orders" on broker 1. */
function leading(followers: readonly { id: number; match: number; state: string }[]) {
  const progress = followers.map(({ id, ...rest }) => {
    return { id: replicaNumber({ brokerId: brokerId(id), replicaEpoch: EPOCH }), ...rest };
  });
  return {
    wanted: {
      topic: { kind: "clients", name: "orders" },
      partition: { partition: 3 as PartitionNumber },
      self: { brokerId: brokerId(1), replicaEpoch: EPOCH },
    },
    group: {
      role: "leader",
      term: 4,
      self: replicaNumber({ brokerId: brokerId(1), replicaEpoch: EPOCH }),
      status: () => ({ stoppedReplicas: [], commit: 10, recentCommitIndex: 8, progress }),
    },
  } as unknown as RunningReplica;
}

function inSync(replica: RunningReplica, isUp: (broker: BrokerId) => boolean) {
  return ledPartition(replica, isUp)?.followers.map((one) => [one.brokerId, one.isInSync]);
}

describe("ledPartition", () => {
  const idle = leading([
    { id: 1, match: 10, state: "replicate" },
    { id: 2, match: 10, state: "replicate" },
    { id: 3, match: 10, state: "probe" },
  ]);

  it("counts a follower that lacks nothing as in sync while its broker is there", () => {
    const followers = inSync(idle, () => true);
    expect(followers).toEqual([
      [2, true],
      [3, true],
    ]);
  });

  it("counts a follower out as soon as its broker is out of reach, also without records", () => {
    const followers = inSync(idle, (broker) => broker !== 2);
    expect(followers).toEqual([
      [2, false],
      [3, true],
    ]);
  });

  it("goes by what a follower has, not by whether the leader streams to it", () => {
    const busy = leading([
      { id: 2, match: 7, state: "replicate" },
      { id: 3, match: 8, state: "probe" },
    ]);
    expect(inSync(busy, () => true)).toEqual([
      [2, false],
      [3, true],
    ]);
  });
});
