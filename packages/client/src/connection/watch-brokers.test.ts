import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { watchBrokers } from "./watch-brokers.ts";

it("an idle client outlives every broker that it knew, and asks only between first use and close", async () => {
  let ids = [1];
  let version = 0;
  const answer = async (address: string) => {
    if (!ids.some((id) => address === `b${id}:1`))
      throw new CodedError("BROKER_NOT_AVAILABLE", "gone");
    const brokers = ids.map((brokerId) => ({ brokerId, host: `b${brokerId}`, port: 1 }));
    return { clusterId: "one", version: ++version, brokers, topics: [] };
  };
  const time = new ManualTime();
  const cluster = manualCluster(time, { brokers: ["b1:1"], answer });
  watchBrokers(new WeakRef(cluster), time);
  await time.advanceAsync(61_000);
  expect(version).toBe(0);
  await cluster.refresh([]);
  for (ids of [[1, 2], [2]]) await time.advanceAsync(61_000);
  expect(cluster.cache.addresses()).toEqual(["b2:1"]);
  cluster.scope.close();
  await time.advanceAsync(61_000);
  expect(version).toBe(3);
});
