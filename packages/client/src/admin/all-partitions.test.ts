import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Admin } from "../api/admin.ts";
import { manualCluster } from "../testing/manual-cluster.ts";

const ROUND_TRIP_MS = 10;

it.each([
  { change: "is unchanged", count: 3, topicId: "first", roundTrips: 1 },
  { change: "has grown", count: 5, topicId: "first", roundTrips: 2 },
  { change: "was created again with fewer", count: 2, topicId: "second", roundTrips: 2 },
])("the ends of a topic that $change take $roundTrips round trips", async (after) => {
  for (const call of [
    (admin) => admin.listOffsets({ topic: "orders", at: "latest" }),
    (admin) => admin.describeEnds("orders"),
  ]) {
    const time = new ManualTime();
    let topic = { count: 3, topicId: "first", version: 1 };
    const answer = async (_address, method, { queries }) => {
      await new Promise((resolve) => time.after(ROUND_TRIP_MS, resolve));
      const { count, topicId, version } = topic;
      if (method === "listOffsets") {
        const error = {
          code: "UNKNOWN_TOPIC_OR_PARTITION",
          message: "",
          details: [],
          leader: null,
        };
        const found = { offset: 7, openTransaction: null, error: null };
        return { answers: queries.map(({ partition }) => (partition < count ? found : { error })) };
      }
      const partitions = Array.from({ length: count }, (_, partition) => {
        return { partition, leaderId: 1, leaderEpoch: 1 };
      });
      const topics = [{ name: "orders", topicId, error: null, partitions }];
      return { clusterId: "one", version, brokers: [{ brokerId: 1, host: "b", port: 1 }], topics };
    };
    const admin = new Admin(manualCluster(time, { brokers: ["b:1"], answer }));
    await Promise.all([call(admin), time.advanceAsync(100)]);
    topic = { ...after, version: 2 };
    const startMs = time.monotonicMs();
    const timed = call(admin).then((ends) => ({ ends, ms: time.monotonicMs() - startMs }));
    const [{ ends, ms }] = await Promise.all([timed, time.advanceAsync(1_000)]);
    expect(ends.map(({ partition }) => partition)).toEqual([...Array(after.count).keys()]);
    expect(ms).toBe(after.roundTrips * ROUND_TRIP_MS);
  }
});
