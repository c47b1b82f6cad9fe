import { DEADLINES } from "@stratalog/base/testing";
import { callUnary } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import { type RunningPort, startPort } from "../testing/running-port.ts";

const place = { topic: "orders", partition: 0 };

function caller(api: RunningPort) {
  const client = api.client("AdminService");
  return (
    method: Exclude<keyof typeof client, "close">,
    request: object = {},
  ): Promise<unknown> => {
    const invoke = client[method] as typeof client.describeRepairs;
    return callUnary(invoke.bind(client), request, { deadlineMs: Date.now() + DEADLINES.testMs });
  };
}

/** "orders" is on brokers 1 to 3; broker 4 is empty. */
async function fourBrokers(): Promise<RunningPort> {
  const api = await startPort();
  api.cluster.register(4);
  return api;
}

describe("changes of replicas", () => {
  it("are described with their brokers and bytes", async () => {
    await using api = await fourBrokers();
    const repairs = [{ fromIds: [2], toIds: [3], copiedBytes: 10, ageMs: 1_500 }];
    expect(await caller(api)("describeRepairs")).toMatchObject({
      repairs: { repairs, waitingCount: 2, blockedCount: 3, brokers: [{ lostInMs: 0 }] },
    });
  });

  it("change nothing in a dry run, which refuses what the real one would", async () => {
    await using api = await fourBrokers();
    const call = caller(api);
    const { image } = api.cluster;
    for (const [method, request, expected] of [
      ["movePartition", { ...place, brokerIds: [4, 1, 2] }, "ok"],
      ["movePartition", { ...place, brokerIds: [4, 4, 2] }, "INVALID_REQUEST"],
      ["movePartition", { ...place, brokerIds: [0, 1, 2] }, "UNKNOWN_BROKER"],
      ["movePartition", { ...place, partition: 2, brokerIds: [1] }, "UNKNOWN_TOPIC_OR_PARTITION"],
      ["decommissionBrokers", { brokerIds: [1] }, "ok"],
      ["decommissionBrokers", { brokerIds: [1, 2] }, "INVALID_REPLICATION_FACTOR"],
      ["replaceBroker", { brokerId: 1 }, "INVALID_REQUEST"],
      ["replaceBroker", { brokerId: 70_000 }, "UNKNOWN_BROKER"],
      ["alterReplicationFactor", { name: "orders", replicationFactor: 1 }, "ok"],
      ["alterReplicationFactor", { name: "orders" }, "INVALID_REPLICATION_FACTOR"],
    ] as const) {
      const outcome = await call(method, { ...request, validateOnly: true }).then(
        () => "ok",
        ({ code }: { code: string }) => code,
      );
      expect(outcome, JSON.stringify(request)).toBe(expected);
    }
    expect(api.cluster.image).toBe(image);
  });

  it("show in the next description, and may be repeated", async () => {
    await using api = await fourBrokers();
    const call = caller(api);
    const move = { ...place, brokerIds: [4, 1, 2] };
    await call("movePartition", move);
    await call("movePartition", move);
    const moving = {
      replicaIds: expect.arrayContaining([1, 2, 3, 4]),
      move: { afterIds: [4, 1, 2] },
    };
    expect(await call("describeTopic", { name: "orders" })).toMatchObject({
      topic: { partitions: [moving, { move: null }] },
    });
    await call("decommissionBrokers", { brokerIds: [3] });
    expect(await call("describeCluster")).toMatchObject({
      brokers: [{ leaving: false }, {}, { leaving: true }, { replicaCount: 1 }],
    });
  });
});
