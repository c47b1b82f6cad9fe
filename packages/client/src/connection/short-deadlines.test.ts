// A frozen broker may cost a call whose deadline is short, but not every call after it.
import type { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { Producer } from "../api/producer.ts";
import { readKey } from "../fetch/read-key.ts";
import { manualCluster } from "../testing/manual-cluster.ts";
import type { Cluster } from "./cluster.ts";
import { CoordinatorLink } from "./coordinator-link.ts";
import { findCoordinator } from "./group-calls.ts";
import { listOffsets } from "./list-offsets.ts";

const topic = "orders";
const READ = { service: "AdminService", method: "listTopics", request: {}, effect: "read" };
const ROUND_TRIP_MS = 5;

let time: ManualTime;
let brokerIds: number[];
let frozenIds: number[];
/** The broker that leads the only partition, and coordinates every group. */
let leaderId: number;

beforeEach(() => {
  time = new ManualTime();
  brokerIds = [1, 2, 3];
  frozenIds = [];
  leaderId = 1;
});

function responseTo(method: string): object {
  const brokers = brokerIds.map((brokerId) => ({ brokerId, host: "b", port: brokerId }));
  const partitions = [{ partition: 0, leaderId, leaderEpoch: leaderId }];
  const topics = [
    { name: topic, topicId: "id", error: null, partitions, keyIndex: "KEY_INDEX_STATE_READY" },
  ];
  return {
    getMetadata: { clusterId: "one", version: leaderId, brokers, topics },
    initProducerId: { producerId: 1, producerEpoch: 0 },
    findCoordinator: brokers[leaderId - 1],
    listOffsets: { answers: [{ offset: 7, error: null }] },
    read: { partition: 0, batches: [] },
  }[method];
}

/** A client that was given the address of broker 1, and has learned of the others from it. */
async function connected(requestTimeoutMs: number): Promise<Cluster> {
  const cluster = manualCluster(time, {
    brokers: ["b:1"],
    requestTimeoutMs,
    answer: (address, method) =>
      new Promise((resolve) => {
        if (frozenIds.some((id) => address === `b:${id}`)) return;
        time.after(ROUND_TRIP_MS, () => resolve(responseTo(method)));
      }),
    onWrite: ({ appends }, listener) => {
      const stored = { baseOffset: 0, knownIds: [], failedConditions: [], error: null };
      const results = appends.map(({ correlation }) => ({ correlation, ...stored }));
      time.after(ROUND_TRIP_MS, () => listener.onMessage({ results, throttleMs: 0 }));
    },
  });
  await Promise.all([cluster.topic(topic), time.advanceAsync(100)]);
  return cluster;
}

function freeze(...ids: number[]): void {
  frozenIds = ids;
  leaderId = brokerIds.find((id) => !ids.includes(id));
}

/** Makes four calls at an interval, and returns whether each has succeeded. */
async function fourCalls(everyMs: number, call: () => Promise<unknown>): Promise<boolean[]> {
  const calls = [];
  for (let count = 0; count < 4; count++) {
    calls.push(
      call().then(
        () => true,
        () => false,
      ),
    );
    await time.advanceAsync(everyMs);
  }
  return await Promise.all(calls);
}

function abortedAfter(delayMs: number): AbortSignal {
  const controller = new AbortController();
  time.after(delayMs, () => controller.abort());
  return controller.signal;
}

it("a producer gets its id from another broker", async () => {
  leaderId = 2;
  const producer = new Producer(await connected(1_200), { deliveryTimeoutMs: 1_500 });
  freeze(1);
  const outcomes = await fourCalls(1_750, () => producer.send({ topic, value: "x" }));
  expect(outcomes).toEqual([true, true, true, true]);
});

describe.each([
  ["soon after each other", 4_500],
  ["a minute apart", 60_000],
])("calls to any broker that are made %s", (_name, everyMs) => {
  it.each(["read", "change"])("leave a frozen one after a %s has timed out", async (effect) => {
    const cluster = await connected(1_200);
    freeze(1);
    const outcomes = await fourCalls(everyMs, () => cluster.callAny({ ...READ, effect }));
    expect(outcomes).toEqual([false, true, true, true]);
  });

  it.each(["read", "change"])("leave a frozen one after a %s was aborted", async (effect) => {
    const cluster = await connected(30_000);
    freeze(1);
    const call = () => cluster.callAny({ ...READ, effect, signal: abortedAfter(1_000) });
    expect(await fourCalls(everyMs, call)).toEqual([false, true, true, true]);
  });

  it("get past two frozen ones", async () => {
    const cluster = await connected(1_200);
    freeze(1, 2);
    expect(await fourCalls(everyMs, () => cluster.callAny(READ))).toEqual([
      false,
      false,
      true,
      true,
    ]);
  });

  it("do not blame the one that got only the rest of the time", async () => {
    brokerIds = [1, 2];
    const cluster = await connected(2_002);
    freeze(1);
    expect(await fourCalls(everyMs, () => cluster.callAny(READ))).toEqual([
      false,
      true,
      true,
      true,
    ]);
  });
});

it("the error names only the brokers that had time to answer", async () => {
  const cluster = await connected(1_200);
  freeze(1);
  const failure = cluster.callAny(READ).catch(({ message }: CodedError) => message);
  await time.advanceAsync(1_300);
  expect(await failure).toContain("no broker answered: b:1 (b:1 did not answer). ");
});

describe("calls to one broker leave a frozen one after an abort", () => {
  it.each([
    [
      "offsets",
      (cluster, signal) => listOffsets(cluster, [{ topic, partition: 0, at: "latest" }], signal),
    ],
    [
      "a key",
      (cluster, signal) =>
        readKey(cluster, { topic, key: Uint8Array.of(1), maxRecords: 1, signal }),
    ],
  ])("when they read %s", async (_name, read) => {
    const cluster = await connected(30_000);
    freeze(1);
    const outcomes = await fourCalls(2_000, () => read(cluster, abortedAfter(1_000)));
    expect(outcomes).toEqual([false, true, true, true]);
  });

  it("when they go to a coordinator", async () => {
    const cluster = await connected(30_000);
    const link = new CoordinatorLink(cluster, ({ signal }) =>
      findCoordinator(cluster, "g", signal),
    );
    const call = () =>
      link.call({ leftMs: cluster.timeLeft(), signal: abortedAfter(1_000) }, (connection, limits) =>
        connection.call("TransactionService", "endTransaction", {}, limits),
      );
    await Promise.all([call(), time.advanceAsync(100)]);
    freeze(1);
    expect(await fourCalls(2_000, call)).toEqual([false, true, true, true]);
  });
});

it("an early abort leaves the leader known", async () => {
  const cluster = await connected(30_000);
  const reading = listOffsets(cluster, [{ topic, partition: 0, at: "latest" }], abortedAfter(1));
  await Promise.allSettled([reading, time.advanceAsync(100)]);
  expect(cluster.cache.leader(topic, 0)).toMatchObject({ brokerId: 1 });
});
