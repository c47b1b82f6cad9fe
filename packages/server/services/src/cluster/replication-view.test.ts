import { brokerId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { replicationView, underReplicatedCount } from "./replication-view.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";

function sources(followers: readonly { lagEntries: number; isInSync: boolean }[]) {
  const cluster = new FakeCluster();
  const progress = followers.map((follower, index) => ({
    brokerId: brokerId(index + 2),
    ...follower,
  }));
  cluster.led = [
    { topic: "orders", partition: 4, term: 9, commitIndex: 7, lastIndex: 8, followers: progress },
  ];
  return { metadata: cluster, replicas: cluster };
}

describe("the view of replication", () => {
  it("reports the progress of each follower", () => {
    const answer = replicationView(sources([{ lagEntries: 3, isInSync: true }]));
    expect(answer).toMatchObject({
      damagedReplicaCount: 0,
      partitions: [{ topic: "orders", partition: 4, leaderEpoch: 9, commitIndex: 7, lastIndex: 8 }],
    });
    expect(answer.partitions[0]?.followers).toMatchObject([{ brokerId: 2, lagBatches: 3 }]);
  });

  it("counts a partition once however many of its replicas are away", () => {
    const away = { lagEntries: 8, isInSync: false };
    expect(underReplicatedCount(sources([away, away]))).toBe(1);
  });
});
