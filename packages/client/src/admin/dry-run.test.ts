import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { Admin } from "../api/admin.ts";

function openAdmin() {
  const changes: unknown[] = [];
  const answer = async (_address: string, method: string, request: object): Promise<object> => {
    const brokers = [{ brokerId: 1, host: "b1", port: 1 }];
    if (method === "getMetadata") return { clusterId: "one", version: 1, brokers, topics: [] };
    changes.push([method, request]);
    return {};
  };
  const cluster = manualCluster(new ManualTime(), { brokers: ["b1:1"], answer });
  return { admin: new Admin(cluster), changes };
}

it("only validates the end of a decommission, as `strata cluster resize --dry-run` asks", async () => {
  const { admin, changes } = openAdmin();
  await admin.cancelDecommission([1], { validateOnly: true });
  expect(changes).toEqual([
    ["decommissionBrokers", { brokerIds: [1], cancel: true, validateOnly: true }],
  ]);
});
