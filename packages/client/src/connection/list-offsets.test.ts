import { ManualTime } from "@stratalog/base/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import type { Cluster } from "./cluster.ts";
import { listOffsets } from "./list-offsets.ts";

const QUERY = { topic: "orders", partition: 0, at: "latest" } as const;

let time: ManualTime;
/** The leader of the only partition. Broker 1 is a dead host: it neither answers nor refuses. */
let leaderId: number;

beforeEach(() => {
  time = new ManualTime();
  leaderId = 1;
});

function answer(address: string, method: string): Promise<unknown> {
  if (method === "getMetadata") {
    const brokers = [1, 2].map((brokerId) => ({ brokerId, host: "broker", port: brokerId }));
    const partitions = [{ partition: 0, leaderId, leaderEpoch: leaderId }];
    const topics = [{ name: "orders", topicId: "id", error: null, partitions }];
    return Promise.resolve({ clusterId: "one", version: leaderId, brokers, topics });
  }
  if (address === "broker:1") return new Promise(() => {});
  return Promise.resolve({ answers: [{ offset: 7, error: null }] });
}

/** A client that learned of the first leader, before the second one was elected. */
async function clusterAfterElection(requestTimeoutMs: number): Promise<Cluster> {
  const cluster = manualCluster(time, { brokers: ["seed:9"], answer, requestTimeoutMs });
  await cluster.topic("orders");
  leaderId = 2;
  return cluster;
}

describe("listOffsets", () => {
  it("asks the new leader when the known one does not answer", async () => {
    const cluster = await clusterAfterElection(30_000);
    const over = Promise.allSettled([listOffsets(cluster, [QUERY])]);
    await time.advanceAsync(30_000);
    expect(await over).toMatchObject([{ value: [{ offset: 7 }] }]);
  });

  it("asks the new leader also with a short request timeout", async () => {
    const cluster = await clusterAfterElection(500);
    const over = Promise.allSettled([listOffsets(cluster, [QUERY])]);
    await time.advanceAsync(500);
    expect(await over).toMatchObject([{ reason: { code: "REQUEST_TIMED_OUT" } }]);
    const again = Promise.allSettled([listOffsets(cluster, [QUERY])]);
    await time.advanceAsync(500);
    expect(await again).toMatchObject([{ value: [{ offset: 7 }] }]);
  });
});
