// The permissions for snapshots of event streams, and for waiting on a group.
import { silentLogger } from "@stratalog/base";
import { bytes } from "@stratalog/client";
import { afterAll, beforeAll, expect, it } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

const BANK = {
  topic: "bank",
  initial: () => 0,
  fold: (count: number) => count + 1,
  version: 1,
  snapshots: { topic: "states" },
  snapshotEvery: 1,
};

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced();
  for (const name of ["bank", "states"]) {
    await rig.root.admin().createTopic({ name, partitions: 1, keyIndex: true });
  }
});
afterAll(() => rig.stop());

async function streamOf(user: string, ...rights: readonly string[]) {
  await rig.access.createUser({ name: user, password: PASSWORD, grants: grants(...rights) });
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  return { stream: rig.connect({ user, password: PASSWORD }, { logger }).stream(BANK), warnings };
}

async function hasSnapshot(key: string): Promise<boolean> {
  return (await rig.root.stream({ topic: "states", value: bytes }).read(key)).revision !== "none";
}

async function storeSnapshot(key: string): Promise<void> {
  const { stream, warnings } = await streamOf(
    key,
    "read topic bank",
    "read topic states",
    "write topic states",
  );
  await rig.root.stream({ topic: "bank" }).append(key, [1, 2]);
  await stream.load(key);
  await stream.close();
  expect([await hasSnapshot(key), warnings]).toEqual([true, []]);
}

it("delete removes an entity's snapshot with write on both topics", async () => {
  await storeSnapshot("ann");
  const { stream, warnings } = await streamOf("eraser", "write topic bank", "write topic states");
  await stream.delete("ann");
  expect([await hasSnapshot("ann"), warnings]).toEqual([false, []]);
});

it("a stream without permissions on its snapshots works, and warns", async () => {
  await storeSnapshot("bob");
  const { stream, warnings } = await streamOf("plain", "read topic bank", "write topic bank");
  expect((await stream.load("bob")).state).toBe(2);
  await stream.delete("bob");
  expect(await hasSnapshot("bob")).toBe(true);
  expect(warnings).toEqual(
    ["read", "removed"].map((verb) => expect.stringContaining(`could not be ${verb}`)),
  );
});

it("waitForGroup needs describe on the group and on the topic", async () => {
  const both = await rig.user("orders", "describe topic orders", "describe group totals");
  const written = await rig.root.producer().send({ topic: "orders", value: 1 });
  const consumer = rig.root.consumer({ group: "totals", topics: ["orders"], fromBeginning: true });
  await consumer.run({ handler: () => void consumer.close() });
  const ofTopic = await rig.user("of-topic", "describe topic orders");
  const ofGroup = await rig.user("of-group", "describe group totals");
  for (const goal of [{ to: written }, { topic: "orders", to: "end" }] as const) {
    const waits = [both, ofTopic, ofGroup].map((log) =>
      codeOf(log.admin().waitForGroup("totals", goal)),
    );
    expect(await Promise.all(waits)).toEqual(["OK", "ACCESS_DENIED", "ACCESS_DENIED"]);
  }
});
