// Brokers leave the checksums of a replay to the SDK, and must still learn of damage on their disks.
import { present, silentLogger } from "@stratalog/base";
import { type ReplayOptions, Stratalog } from "@stratalog/client";
import type { Connection } from "@stratalog/client/internal";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const VALUES = Array.from({ length: 20 }, (_, number) => `value number ${number}.`);

function connectTo(cluster: OperatedCluster): Stratalog {
  const { clock, timers, random } = cluster.machine(1).node;
  const connect = (address: string): Connection => {
    // A simulated broker's port is its id.
    const { services } = cluster.machine(Number(address.split(":").at(-1)));
    const options = { listener: "client", clock, timers, port: 0 };
    const port = new LocalPort({ ...options, services: present(services, "services") });
    void port.start();
    return port.connect("client") as unknown as Connection;
  };
  const environment = { clock, timers, random, transport: { connect }, logger: silentLogger };
  return new Stratalog(environment, { brokers: ["127.0.0.1:1"] });
}

/** Flips a bit of record 12 on these brokers, once the records are on the disks alone. */
async function damage(cluster: OperatedCluster, brokers: () => readonly number[]): Promise<void> {
  await cluster.pass(5_000);
  await cluster.crashAndRestart();
  await cluster.leader(0);
  await cluster.pass(1_000);
  for (const { fileSystem } of brokers().map((id) => cluster.diskOf(id))) {
    for (const [path, bytes] of fileSystem.files()) {
      const at = path.endsWith(".seg") ? Buffer.from(bytes).indexOf("number 12.") : -1;
      if (at >= 0) fileSystem.damage(path, at, Buffer.from("m"));
    }
  }
}

async function replay(
  cluster: OperatedCluster,
  range: Pick<ReplayOptions, "partitions" | "from" | "to"> = {},
): Promise<unknown[]> {
  const values = [];
  for await (const record of connectTo(cluster).replay({ topic: "orders", ...range })) {
    values.push(record.text());
  }
  return values;
}

const hasLogged = (cluster: OperatedCluster, text: string) => (): boolean =>
  cluster.lines.some((line) => line.includes(text));

test("a replay gets every record past a flipped bit, and the range is repaired", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  await cluster.produce(0, VALUES);
  await damage(cluster, () => [present(cluster.leaderId(0), "leader")]);
  expect(await cluster.settled(replay(cluster))).toEqual(VALUES);
  expect(await cluster.until(hasLogged(cluster, "replaced by an intact copy"), 10_000)).toBe(true);
  await cluster.healed();
  expect(hasLogged(cluster, "orders/0 aside")()).toBe(false);
});

test("the archive repairs a batch that is damaged on every replica", async () => {
  const settings = ["remote.storage.url=file:///archive"];
  using cluster = new OperatedCluster({ seed: 1, founders: 3, joiners: 0, settings });
  const store = new MemoryObjectStore();
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(1, 2, 3);
  await cluster.pass(2_000);
  await cluster.createTopic({
    "remote.storage.enable": "true",
    "remote.upload.interval.ms": "1000",
    "local.retention.ms": "3600000",
  });
  for (const value of VALUES) await cluster.produce(0, [value]);
  await damage(cluster, () => [1, 2, 3]);
  expect(await cluster.settled(replay(cluster))).toEqual(VALUES);
});

test("a replay names the offset of which no replica has an intact copy, and can read around it", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  for (const value of VALUES) await cluster.produce(0, [value]);
  await damage(cluster, () => [1, 2, 3]);
  await expect(cluster.settled(replay(cluster))).rejects.toMatchObject({
    code: "STORAGE_DAMAGED",
    message: expect.stringContaining("0: offset 12 is damaged in "),
  });
  // The manual saves the intact records in this way.
  expect(await cluster.settled(replay(cluster, { partitions: [0], to: { offset: 12 } }))).toEqual(
    VALUES.slice(0, 12),
  );
  expect(await cluster.settled(replay(cluster, { partitions: [0], from: { offset: 13 } }))).toEqual(
    VALUES.slice(13),
  );
});
