import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { Admin } from "../api/admin.ts";

const BROKERS = [1, 2, 3].map((brokerId) => ({ brokerId, host: `b${brokerId}`, port: 1 }));
const upgrade = {
  featureLevel: 1,
  held: false,
  risesAtMs: 5_000,
  brokers: [
    { brokerId: 1, featureLevelMin: 0, featureLevelMax: 0 },
    { brokerId: 2, featureLevelMin: 1, featureLevelMax: 2 },
  ],
  silentVoterIds: [],
};

/** A cluster in which some brokers know upgrades. */
function adminOf(...knowing: readonly number[]) {
  const changes: string[] = [];
  const answer = (address: string, method: string): Promise<object> => {
    if (method === "getMetadata") {
      return Promise.resolve({ clusterId: "one", version: 1, brokers: BROKERS, topics: [] });
    }
    if (!knowing.some((id) => address === `b${id}:1`)) {
      return Promise.reject(new CodedError("UNSUPPORTED_VERSION", `no ${method}`));
    }
    if (method === "changeUpgrade") changes.push(address);
    return Promise.resolve({ upgrade });
  };
  const time = new ManualTime();
  const cluster = manualCluster(time, { brokers: ["b1:1"], answer });
  return { admin: new Admin(cluster), changes, time };
}

describe("the upgrade, while releases run side by side", () => {
  it("is told and changed by a broker that knows it", async () => {
    const { admin, changes, time } = adminOf(2);
    expect(await admin.describeUpgrade()).toEqual({
      featureLevel: 1,
      isHeld: false,
      risesAtMs: 5_000,
      brokers: [
        { brokerId: 1, featureLevels: undefined },
        { brokerId: 2, featureLevels: { min: 1, max: 2 } },
      ],
      silentVoters: [],
    });
    const held = admin.changeUpgrade("hold");
    await time.advanceAsync(5_000);
    expect(await held).toMatchObject({ featureLevel: 1 });
    expect(changes).toEqual(["b2:1"]);
  });

  it("is not known to a cluster of the first release", async () => {
    const failure = expect(adminOf().admin.describeUpgrade()).rejects;
    await failure.toMatchObject({
      code: "UNSUPPORTED_VERSION",
      message: expect.stringContaining("start the next release"),
    });
    await expect(adminOf(1).admin.changeUpgrade("start" as never)).rejects.toThrow(/finish, hold/);
  });
});
