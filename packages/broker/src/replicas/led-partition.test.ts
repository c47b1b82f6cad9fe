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
      status: () => ({ stoppedReplicas: [], commit: 10, progress }),
    },
  } as unknown as RunningReplica;
}

function replicatingTo(replica: RunningReplica, isUp: (broker: BrokerId) => boolean) {
  return ledPartition(replica, isUp)?.followers.map((one) => [one.brokerId, one.isReplicating]);
}

describe("ledPartition", () => {
  const idle = leading([
    { id: 1, match: 10, state: "replicate" },
    { id: 2, match: 10, state: "replicate" },
    { id: 3, match: 10, state: "probe" },
  ]);

  it("counts a follower that lacks nothing as taking entries while its broker is there", () => {
    const followers = replicatingTo(idle, () => true);
    expect(followers).toEqual([
      [2, true],
      [3, true],
    ]);
  });

  it("counts a follower out as soon as its broker is out of reach, also without records", () => {
    const followers = replicatingTo(idle, (broker) => broker !== 2);
    expect(followers).toEqual([
      [2, false],
      [3, true],
    ]);
  });

  it("counts a follower out that is behind and probed", () => {
    const behind = leading([{ id: 2, match: 4, state: "probe" }]);
    expect(replicatingTo(behind, () => true)).toEqual([[2, false]]);
  });
});
