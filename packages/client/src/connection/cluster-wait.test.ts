import { CodedError, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import type { Cluster } from "./cluster.ts";

const READ = {
  service: "MetadataService",
  method: "getMetadata",
  request: { topics: [] },
  effect: "read",
} as const;

let time: ManualTime;
let said: string[];
/** A broker's answer to a call. */
let answer: (address: string) => Promise<unknown>;
let cluster: Cluster;

function clusterOf(...brokers: readonly string[]): Cluster {
  const logger = { ...silentLogger, warn: (_: object, message: string) => void said.push(message) };
  return manualCluster(time, { brokers, answer: (address) => answer(address), logger });
}

beforeEach(() => {
  time = new ManualTime();
  said = [];
  cluster = clusterOf("a:1");
});

describe("a call that waits", () => {
  it("says once for what, when that takes two seconds", async () => {
    answer = () => Promise.reject(new CodedError("CLUSTER_NOT_FORMED", "no cluster yet"));
    const calls = [cluster.callAny(READ), cluster.callAny(READ)];
    const over = Promise.allSettled(calls);
    await time.advanceAsync(1_900);
    expect(said).toEqual([]);
    await time.advanceAsync(200);
    expect(said).toEqual(["waiting: no cluster yet"]);
    await time.advanceAsync(30_000);
    expect(said).toHaveLength(1);
    expect(await over).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
    expect(time.pendingCount).toBe(0);
  });

  it("says so too when the broker does not answer it at all", async () => {
    answer = () => new Promise(() => {});
    void cluster.callAny({ ...READ, effect: "change" });
    await time.advanceAsync(2_000);
    expect(said).toEqual(["waiting: no response to getMetadata yet"]);
  });

  it("leaves it to its error when nobody was ever reached: that comes soon", async () => {
    answer = () => Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", "ECONNREFUSED"));
    const over = Promise.allSettled([cluster.callAny(READ)]);
    await time.advanceAsync(5_000);
    expect(await over).toMatchObject([{ reason: { code: "BROKER_NOT_AVAILABLE" } }]);
    expect(said).toEqual([]);
  });
});

it("a client without a reachable broker fails in bounded time", async () => {
  answer = (address) =>
    Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", `connect ECONNREFUSED ${address}`));
  const nowhere = manualCluster(time, { brokers: ["a:1", "b:2"], answer, requestTimeoutMs: 1_000 });
  let failure: unknown;
  nowhere.callAny(READ).catch((error: unknown) => (failure = error));
  await time.advanceAsync(1_000);
  expect(failure).toMatchObject({
    code: "BROKER_NOT_AVAILABLE",
    message:
      "no broker answered: a:1 (ECONNREFUSED), b:2 (ECONNREFUSED). " +
      "Is the cluster running, and are these its client addresses?",
  });
});

describe("a topic that something asks for again and again", () => {
  const leader = { partition: 0, leaderId: 1, leaderEpoch: 1 };

  it.each([
    [
      "is not there",
      {
        name: "oders",
        error: { code: "UNKNOWN_TOPIC_OR_PARTITION", message: "", details: [], leader: null },
      },
      "waiting: there is no topic oders: create it, or check the name",
    ],
    [
      "has a partition without a leader",
      { name: "oders", error: null, topicId: "t", partitions: [leader, { partition: 1 }] },
      "waiting: partition 1 of oders has no leader: are most of its brokers running?",
    ],
  ])("is named once when it %s", async (_, topic, line) => {
    answer = () => Promise.resolve({ clusterId: "one", version: 1, brokers: [], topics: [topic] });
    for (let check = 0; check < 60; check++) {
      void cluster.refresh(["oders"]);
      await time.advanceAsync(500);
    }
    expect(said).toEqual([line]);
  });

  it("is not named while the client creates it", async () => {
    const error = { code: "UNKNOWN_TOPIC_OR_PARTITION", message: "", details: [], leader: null };
    const topics = [{ name: "states", error }];
    answer = () => Promise.resolve({ clusterId: "one", version: 1, brokers: [], topics });
    const lookOften = async (): Promise<void> => {
      for (let check = 0; check < 10; check++) {
        void cluster.refresh(["states"]);
        await time.advanceAsync(500);
      }
    };
    await cluster.waits.whileCreating("states", lookOften);
    expect(said).toEqual([]);
    await lookOften();
    expect(said).toHaveLength(1);
  });
});

describe("a broker that is slow or gone", () => {
  const silence = new Promise<never>(() => {});

  it("is given the time that it needs for an answer", async () => {
    answer = () => new Promise((resolve) => time.after(3_000, () => resolve("slow")));
    const reading = Promise.allSettled([cluster.callAny(READ)]);
    await time.advanceAsync(30_000);
    expect(await reading).toMatchObject([{ value: "slow" }]);
  });

  it("gets each look-up once while it is slow, and a short timeout when it is quick again", async () => {
    const countAsks = async (delayMs: number) => {
      let count = 0;
      answer = () => {
        count++;
        const metadata = { clusterId: "one", version: 1, brokers: [], topics: [] };
        return new Promise((resolve) => time.after(delayMs, () => resolve(metadata)));
      };
      await Promise.all([cluster.refresh([]), time.advanceAsync(5_000)]);
      return count;
    };
    const counts = [];
    for (const delayMs of [800, 800, 1_200, 1, 1, 1, 1, 800]) counts.push(await countAsks(delayMs));
    expect(counts).toEqual([3, 1, 1, 1, 1, 1, 1, 3]);
  });

  it("does not swallow a change that another one can make", async () => {
    answer = (address) => (address === "a:1" ? silence : Promise.resolve("made"));
    const change = clusterOf("a:1", "b:1").callAny({ ...READ, effect: "change" });
    const over = Promise.allSettled([change]);
    await time.advanceAsync(30_000);
    expect(await over).toMatchObject([{ value: "made" }]);
  });

  it("is done without when another cluster has its address by now", async () => {
    const brokers = ["a", "b"].map((host, index) => ({ brokerId: index + 1, host, port: 1 }));
    answer = (address) => {
      const clusterId = address === "a:1" ? "another" : "one";
      return Promise.resolve({ clusterId, version: 1, brokers, topics: [] });
    };
    const known = clusterOf("b:1");
    for (let check = 0; check < 3; check++) {
      const over = Promise.allSettled([known.refresh([])]);
      await time.advanceAsync(100);
      expect(await over).toMatchObject([{ status: "fulfilled" }]);
    }
  });
});
