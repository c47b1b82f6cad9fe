import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { askLeaders } from "../connection/ask-leaders.ts";

it("a new client finds the leaders of 1,500 topics with two requests", async () => {
  const time = new ManualTime();
  const sizes = [];
  const answer = (_address, _method, request) => {
    sizes.push(request.topics.length);
    const partitions = [{ partition: 0, leaderId: 1, leaderEpoch: 1, replicas: [1] }];
    const topics = request.topics.map((name) => ({ name, topicId: name, error: null, partitions }));
    const brokers = [{ brokerId: 1, host: "one", port: 1 }];
    return Promise.resolve({ clusterId: "", version: 1, brokers, topics });
  };
  const cluster = manualCluster(time, { brokers: ["one:1"], answer });
  const queries = Array.from({ length: 1_500 }, (_, at) => ({ topic: `t${at}`, partition: 0 }));
  const ask = (_, some) => Promise.resolve(some.map(() => ({ error: null, offset: 0 })));
  const found = askLeaders(cluster, queries, { ask, signal: undefined });
  await time.advanceAsync(100);
  expect(sizes).toEqual([1_000, 500]);
  expect(await found).toHaveLength(1_500);
});
