// Dry runs against a broker that ignores unknown fields and lacks the methods of later releases.
import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { AccessAdmin } from "../access/access-admin.ts";
import { Admin } from "../api/admin.ts";

const dryRun = true;

function releasedCluster() {
  const changes: unknown[] = [];
  const answer = async (_address: string, method: string, request: object): Promise<object> => {
    const brokers = [{ brokerId: 1, host: "b1", port: 1 }];
    if (method === "getMetadata") return { clusterId: "one", version: 1, brokers, topics: [] };
    if (method.startsWith("validate")) {
      throw new CodedError("UNSUPPORTED_VERSION", method, { cause: new Error("UNIMPLEMENTED") });
    }
    changes.push([method, request]);
    return {};
  };
  const cluster = manualCluster(new ManualTime(), { brokers: ["b1:1"], answer });
  return { admin: new Admin(cluster), access: new AccessAdmin(cluster), changes };
}

it.each<[string, (released: ReturnType<typeof releasedCluster>) => Promise<unknown>]>([
  ["deleteTopic", ({ admin }) => admin.deleteTopic("a", { dryRun })],
  ["addPartitions", ({ admin }) => admin.addPartitions("a", 2, { dryRun })],
  ["alterConfig", ({ admin }) => admin.alterConfig("a", { reset: ["retention.ms"] }, { dryRun })],
  ["createQueue", ({ admin }) => admin.createQueue({ name: "a", dryRun })],
  ["pauseQueue", ({ admin }) => admin.pauseQueue("a", { dryRun })],
  ["deleteQueue", ({ admin }) => admin.deleteQueue("a", { dryRun })],
  ["deleteUser", ({ access }) => access.deleteUser("a", { dryRun })],
])("refuses a dry run of %s, and sends no change", async (_call, change) => {
  const released = releasedCluster();
  await expect(change(released)).rejects.toMatchObject({
    code: "UNSUPPORTED_VERSION",
    message: expect.stringContaining("needs brokers of release 0.4.0"),
  });
  expect(released.changes).toEqual([]);
});

it("only validates the end of a decommission, as `strata cluster resize --dry-run` asks", async () => {
  const { admin, changes } = releasedCluster();
  await admin.cancelDecommission([1], { validateOnly: true });
  expect(changes).toEqual([
    ["decommissionBrokers", { brokerIds: [1], cancel: true, validateOnly: true }],
  ]);
});
