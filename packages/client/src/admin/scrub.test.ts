import { sleep } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Admin } from "../api/admin.ts";
import { manualCluster } from "../testing/manual-cluster.ts";

/** The result of a call in a cluster whose only broker takes ten seconds to answer it. */
async function withSlowBroker(call: "startScrub" | "describeScrub") {
  const time = new ManualTime();
  const brokers = [{ brokerId: 1, host: "log", port: 1 }];
  const answer = async (_address: string, method: string) => {
    if (method !== call) return { brokers, machineRisks: [], rackRisks: [] };
    await sleep(time, 10_000);
    return { scrub: { brokerId: 1, runningPass: null, lastPass: null } };
  };
  const result = new Admin(manualCluster(time, { brokers: ["seed:9"], answer }))[call]();
  await time.advanceAsync(30_000);
  return await result;
}

it("waits for a slow broker to start its pass", async () => {
  expect(await withSlowBroker("startScrub")).toMatchObject({
    brokers: [{ brokerId: 1 }],
    silentBrokers: [],
  });
});

it("does not hold up a description for a slow broker", async () => {
  expect(await withSlowBroker("describeScrub")).toMatchObject({
    brokers: [],
    silentBrokers: [{ brokerId: 1 }],
  });
});
