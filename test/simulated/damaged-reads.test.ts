// Brokers leave the checksums of a replay to the SDK, and must still learn of damage on their disks.
import { present, silentLogger } from "@stratalog/base";
import { type Connection, Stratalog } from "@stratalog/client";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/gateways/src/local/local-port.ts";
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

test("a replay gets every record past a flipped bit, and the replica is replaced", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  await cluster.produce(0, VALUES);
  // After a checkpoint and a restart the records are on the disks alone.
  await cluster.pass(5_000);
  await cluster.crashAndRestart();
  await cluster.leader(0);
  const { fileSystem } = cluster.diskOf(present(cluster.leaderId(0), "leader"));
  for (const [path, bytes] of fileSystem.files()) {
    const at = path.endsWith(".seg") ? Buffer.from(bytes).indexOf("number 12.") : -1;
    if (at >= 0) fileSystem.damage(path, at, Buffer.from("m"));
  }
  const replay = async (): Promise<unknown[]> => {
    const values = [];
    for await (const record of connectTo(cluster).replay({ topic: "orders" })) {
      values.push(record.text());
    }
    return values;
  };
  expect(await cluster.settled(replay())).toEqual(VALUES);
  const isSetAside = (): boolean => cluster.lines.some((line) => line.includes("orders/0 aside"));
  expect(await cluster.until(isSetAside, 10_000)).toBe(true);
  await cluster.healed();
});
