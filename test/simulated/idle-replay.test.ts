import { silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { ChangingCluster } from "../kit/simulation/changing-cluster.ts";

/** A replay that has followed a silent topic for a minute, and another client's admin. */
async function idleReplay(cluster, reportsCounts) {
  await cluster.start(1);
  const { services, node } = cluster.machine(1);
  const { clock, timers, random } = node;
  const carry = (task) => node.schedule(1, task);
  const port = new LocalPort({ listener: "client", clock, timers, services, port: 0, carry });
  void port.start();
  const seen = { lookUps: 0, values: [], error: undefined };
  const connect = (address) => {
    const line = port.connect("client");
    const call = (service, method, ...rest) => {
      if (method === "getMetadata") seen.lookUps++;
      return line.call(service, method, ...rest);
    };
    const open = (service, method, listener) => {
      const onMessage = (message) => {
        if (!reportsCounts) for (const push of message.pushes) push.partitionCount = 0;
        listener.onMessage(message);
      };
      const stream = line.open(service, method, { ...listener, onMessage });
      return Object.assign(stream, { ping: () => Promise.resolve(true) });
    };
    return { address, call, open, close: () => {} };
  };
  const environment = { clock, timers, random, logger: silentLogger, transport: { connect } };
  const client = () => new Stratalog(environment, { brokers: ["127.0.0.1:1"] });
  const admin = client().admin();
  await cluster.settled(admin.createTopic({ name: "orders", partitions: 1, replicationFactor: 1 }));
  (async () => {
    const records = client().replay({ topic: "orders", follow: true });
    for await (const record of records) seen.values.push(record.text());
  })().catch((error) => (seen.error = error));
  await cluster.pass(65_000);
  return { seen, admin };
}

test.each([
  ["a broker that reports partition counts", true, 2],
  ["an earlier broker", false, 32],
])("an idle replay soon finds an added partition at %s", async (_, reportsCounts, lookUpsMax) => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const { seen, admin } = await idleReplay(cluster, reportsCounts);
  seen.lookUps = 0;
  await cluster.pass(60_000);
  expect(seen.lookUps).toBeLessThanOrEqual(lookUpsMax);
  await cluster.settled(admin.addPartitions("orders", 2));
  await cluster.produce(1, ["new"]);
  await cluster.pass(6_000);
  expect(seen.values).toEqual(["new"]);
  await cluster.settled(admin.deleteTopic("orders"));
  await cluster.pass(6_000);
  expect(seen.error).toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
});
