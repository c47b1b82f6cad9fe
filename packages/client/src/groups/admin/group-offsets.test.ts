import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../../testing/manual-cluster.ts";
import { groupLag } from "./group-offsets.ts";

it("returns the lag of other partitions when one has no leader", async () => {
  const time = new ManualTime();
  const partitions = [
    { partition: 0, leaderId: 1, leaderEpoch: 1 },
    { partition: 1, leaderId: undefined, leaderEpoch: 1 },
  ];
  const answer = (_address: string, method: string, request): Promise<object> => {
    if (method === "listOffsets") {
      const offset = request.queries[0].earliest === undefined ? 7 : 0;
      return Promise.resolve({ answers: [{ offset, error: null }] });
    }
    const topics = [{ name: "orders", topicId: "id", error: null, partitions }];
    const brokers = [{ brokerId: 1, host: "broker", port: 1 }];
    return Promise.resolve({ clusterId: "one", version: 1, brokers, topics });
  };
  const cluster = manualCluster(time, { brokers: ["seed:9"], answer });
  const group = {
    groupId: "billing",
    state: "empty",
    groupEpoch: 1,
    assignor: "uniform",
    coordinator: 1,
    members: [],
    offsets: [0, 1].map((partition) => ({ topic: "orders", partition, offset: 5, metadata: "" })),
    fromFirst: [],
  };
  const over = Promise.allSettled([groupLag(cluster, group, undefined)]);
  await time.advanceAsync(40_000);
  expect(await over).toMatchObject([{ value: [{ lag: 2n }, { end: undefined, lag: undefined }] }]);
});
