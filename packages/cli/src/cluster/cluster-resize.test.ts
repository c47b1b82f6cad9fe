import type { Admin } from "@stratalog/client";
import { expect, it } from "vitest";
import { resize } from "./cluster-resize.ts";

/** Resizes a cluster of these brokers, and resolves with the changes that were asked for. */
async function resized(size: number, ids: number[], leaving: number[] = []) {
  const calls: string[] = [];
  const brokers = ids.map((brokerId) => {
    return { brokerId, isLeaving: leaving.includes(brokerId), replicaCount: 1, leaderCount: 0 };
  });
  const admin = {
    describeCluster: async () => ({ brokers }),
    describeRepairs: async () => ({ brokers: [] }),
    decommissionBrokers: async (some: number[]) => calls.push(`leave ${some.join()}`),
    cancelDecommission: async (some: number[]) => calls.push(`stay ${some.join()}`),
  } as unknown as Admin;
  const call = { signal: new AbortController().signal, validateOnly: false };
  const { text, goal } = await resize(admin, size, call);
  return { calls, text, waits: goal !== undefined };
}

it("decommissions the brokers above the size, and waits for that", async () => {
  expect(await resized(3, [1, 2, 3, 4, 5])).toMatchObject({ calls: ["leave 4,5"], waits: true });
});

it("lets those stay that an earlier resize had sent away", async () => {
  expect((await resized(4, [1, 2, 3, 4, 5], [4, 5])).calls).toEqual(["stay 4", "leave 5"]);
});

it("changes nothing in a cluster that has the size, or is to grow", async () => {
  expect(await resized(3, [1, 2, 3])).toEqual({
    calls: [],
    text: "the cluster has 3 brokers",
    waits: false,
  });
  expect((await resized(5, [1, 2, 3])).text).toBe("no broker has to leave; start brokers 4, 5");
});

it("refuses to leave fewer brokers than the size", async () => {
  await expect(resized(3, [1, 3, 4])).rejects.toThrow(
    "would have 2 brokers, not 3: start broker 2",
  );
});
