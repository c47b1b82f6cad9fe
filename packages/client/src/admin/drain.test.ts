import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { Admin } from "../api/admin.ts";

const BROKERS = [1, 2, 3].map((brokerId) => ({ brokerId, host: `b${brokerId}`, port: 1 }));
const drain = { untilMs: 60_000, leaderCount: 2, stuckCount: 1, stuck: ["orders/0"] };

/** A cluster whose broker 1 is down. */
function openAdmin() {
  const calls: unknown[] = [];
  const answer = (address: string, method: string, request: object): Promise<object> => {
    if (method === "getMetadata") {
      return Promise.resolve({ clusterId: "one", version: 1, brokers: BROKERS, topics: [] });
    }
    if (address === "b1:1") return Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", "gone"));
    calls.push([address, method, request]);
    return Promise.resolve({ drain });
  };
  const time = new ManualTime();
  const admin = new Admin(manualCluster(time, { brokers: ["b1:1"], answer }));
  /** The outcome of a call, which may wait before it asks for metadata again. */
  const outcome = async (call: Promise<unknown>): Promise<unknown> => {
    const [[result]] = await Promise.all([Promise.allSettled([call]), time.advanceAsync(1_000)]);
    return result.status === "fulfilled" ? result.value : result.reason;
  };
  return { admin, calls, outcome };
}

describe("a drain", () => {
  it("is asked of the broker itself", async () => {
    const { admin, calls, outcome } = openAdmin();
    const answer = { brokerId: 2, ...drain };
    expect(await outcome(admin.startDrain(2, 60_000))).toEqual(answer);
    expect(await outcome(admin.endDrain(2))).toEqual(answer);
    expect(await outcome(admin.describeDrain(2))).toEqual(answer);
    expect(calls).toEqual([
      ["b2:1", "changeDrain", { brokerId: 2, durationMs: 60_000 }],
      ["b2:1", "changeDrain", { brokerId: 2, durationMs: 0 }],
      ["b2:1", "describeDrain", { brokerId: 2 }],
    ]);
  });

  it("says that a broker is unknown or away", async () => {
    const { admin, outcome } = openAdmin();
    expect(await outcome(admin.endDrain(9))).toMatchObject({ details: { isMissing: true } });
    expect(await outcome(admin.endDrain(1))).toMatchObject({
      code: "BROKER_NOT_AVAILABLE",
      message: "broker 1 does not answer: gone",
    });
  });
});
