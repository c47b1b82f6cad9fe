import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { type BrokerAnswer, manualCluster } from "../testing/manual-cluster.ts";
import { callCoordinator } from "./group-calls.ts";

const SILENCE = new Promise<never>(() => {});

let time: ManualTime;

beforeEach(() => {
  time = new ManualTime();
});

/** The outcome of a call while broker 1 coordinates for a second, and broker 2 from then on. */
async function outcomeOf(
  method: "describeGroup" | "deleteGroup" | "commitOffsets",
  answer: BrokerAnswer,
): Promise<PromiseSettledResult<unknown>> {
  const coordinate: BrokerAnswer = (address, asked, request) => {
    if (asked !== "findCoordinator") return answer(address, asked, request);
    const brokerId = time.monotonicMs() < 1_000 ? 1 : 2;
    return Promise.resolve({ brokerId, host: "broker", port: brokerId });
  };
  const cluster = manualCluster(time, { brokers: ["seed:9"], answer: coordinate });
  const request = { groupId: "billing" };
  const over = Promise.allSettled([callCoordinator(cluster, "billing", { method, request })]);
  await time.advanceAsync(30_000);
  return (await over)[0];
}

describe("a call to a group's coordinator", () => {
  it("goes to the next coordinator when the first one's machine is dead", async () => {
    const answer: BrokerAnswer = (address) =>
      address === "broker:1" ? SILENCE : Promise.resolve("described");
    expect(await outcomeOf("describeGroup", answer)).toMatchObject({ value: "described" });
  });

  it("does not report GROUP_NOT_FOUND after a delete whose answer was lost", async () => {
    const lost = new CodedError("REQUEST_TIMED_OUT", "the connection broke");
    const gone = new CodedError("GROUP_NOT_FOUND", "there is no group billing");
    let count = 0;
    const answer: BrokerAnswer = () => Promise.reject(count++ === 0 ? lost : gone);
    expect(await outcomeOf("deleteGroup", answer)).toMatchObject({ reason: lost });
  });
});

describe("a commit for a partition that the coordinator does not know", () => {
  const unknown = new CodedError("UNKNOWN_TOPIC_OR_PARTITION", "there is no partition orders/7");

  it("fails after a few seconds, long before its timeout", async () => {
    let lastMs = 0;
    const answer: BrokerAnswer = () => {
      lastMs = time.monotonicMs();
      return Promise.reject(unknown);
    };
    expect(await outcomeOf("commitOffsets", answer)).toMatchObject({ reason: unknown });
    expect(lastMs).toBeLessThan(10_000);
  });

  it("gives a new coordinator time to learn of the partition", async () => {
    const loading = new CodedError("COORDINATOR_NOT_AVAILABLE", "the coordinator is loading");
    const answer: BrokerAnswer = () => {
      if (time.monotonicMs() < 6_000) return Promise.reject(loading);
      return time.monotonicMs() < 10_000 ? Promise.reject(unknown) : Promise.resolve("stored");
    };
    expect(await outcomeOf("commitOffsets", answer)).toMatchObject({ value: "stored" });
  });
});
