import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { watchIdleness } from "./idle-watch.ts";

it("a member without partitions logs the reason after one brief description", async () => {
  const time = new ManualTime();
  const [requests, warnings] = [[], []];
  const answer = (_address, method, request) => {
    if (method === "describeGroup") requests.push(request);
    return Promise.resolve({ brokerId: 1, host: "one", port: 1, members: [] });
  };
  const logger = { ...silentLogger, warn: (_, text) => warnings.push(text) };
  const cluster = manualCluster(time, { brokers: ["one:1"], answer, logger });
  const member = { groupId: "billing", memberId: "a", settings: { topics: [] }, owned: () => [] };
  void watchIdleness(cluster, { ...member, scope: cluster.scope });
  for (let second = 0; second < 5; second++) await time.advanceAsync(1_000);
  expect(requests).toEqual([{ groupId: "billing", brief: true }]);
  expect(warnings).toEqual([expect.stringContaining("has no partitions for this member")]);
});
