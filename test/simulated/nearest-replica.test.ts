import { silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { PEER_MESSAGE } from "@stratalog/raft-host/testing";
import { ANONYMOUS } from "@stratalog/services";
import { SimNode } from "@stratalog/simulator";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/gateways/src/local/local-port.ts";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { enforce } from "./administrator.ts";

// Which broker serves a reader with a rack, and when, in simulated time.

const place = { topic: "orders", partition: 0 };

async function threeRacks(level = 5) {
  const cluster = new ChangingCluster({ seed: 1, founders: 3, joiners: 0 });
  for (const machine of cluster.machines) {
    machine.settings = [...machine.settings, `rack=rack-${machine.id}`];
    machine.featureLevels = { min: 1, max: level };
  }
  await cluster.start(1, 2, 3);
  await cluster.createTopic();
  await cluster.produce(0, ["first"]);
  await cluster.pass(5_000);
  const leader = cluster.leaderId(0);
  const near = (leader % 3) + 1;
  return Object.assign(cluster, { far: leader, near, rack: `rack-${near}` });
}

/** An SDK consumer of one partition. It notes the broker of each subscription and each batch. */
function readerOf(cluster, rack = cluster.rack) {
  const node = new SimNode(cluster.kernel, 100);
  node.boot();
  const seen = {
    values: [],
    senders: [],
    subscribed: [],
    warnings: [],
    muted: 0,
    error: undefined,
  };
  const connect = (address) => {
    const id = Number(address.split(":").at(-1));
    const { services, node: broker } = cluster.machine(id);
    const carry = (task) => broker.schedule(1, task);
    const { clock, timers } = broker;
    const port = new LocalPort({ listener: "client", clock, timers, services, port: 0, carry });
    void port.start();
    const line = port.connect("client");
    const open = (service, method, listener) => {
      const onMessage = (message) => {
        if (seen.muted === id) return;
        for (const { batches } of message.pushes) seen.senders.push(...batches.map(() => id));
        listener.onMessage(message);
      };
      const stream = line.open(service, method, { ...listener, onMessage });
      const write = (message) => {
        if (message.subscribe) seen.subscribed.push(id);
        return stream.write(message);
      };
      return { write, cancel: () => stream.cancel() };
    };
    return { address, call: (...call) => line.call(...call), open, close: () => {} };
  };
  const { clock, timers, random } = node;
  const logger = { ...silentLogger, warn: (_fields, text) => seen.warnings.push(text) };
  const client = new Stratalog(
    { clock, timers, random, logger, transport: { connect } },
    { brokers: [`127.0.0.1:${cluster.far}`], rack },
  );
  (async () => {
    const assign = [{ ...place, offset: "earliest" }];
    for await (const record of client.consumer({ assign })) seen.values.push(record.text());
  })().catch((error) => (seen.error = error));
  /** Writes a record, and returns the broker from which it arrives in time. */
  const senderOf = async (value, withinMs) => {
    await cluster.produce(0, [value]);
    await cluster.until(() => seen.values.includes(value), withinMs);
    expect(seen.values).toContain(value);
    return seen.senders.at(-1);
  };
  return Object.assign(seen, { senderOf, client });
}

test("the follower serves everything, and a quiet partition's record without a heartbeat", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster);
  for (const pauseMs of [1_000, 90_000, 1_070]) {
    await cluster.pass(pauseMs);
    await reader.senderOf(`after ${pauseMs}`, 15);
  }
  expect(reader.senders).toEqual(Array(4).fill(cluster.near));
  expect(reader.subscribed).toEqual([cluster.far, cluster.near]);
  expect(reader.warnings).toEqual([]);
  const metrics = await cluster.settled(cluster.machine(cluster.near).metricsText());
  expect(metrics).toMatch(/^stratalog_fetch_follower_bytes_total\S* [1-9]/m);
});

test("a follower whose renewal has failed serves promptly until its lease expires", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster);
  await cluster.pass(1_000);
  cluster.network.detour = (from, _to, { kind }) =>
    from === cluster.near && kind === PEER_MESSAGE.response;
  // The renewal times out after at most 2.5 seconds, and the lease lasts for at least three.
  await cluster.pass(2_700);
  for (const value of ["a", "b", "c"]) expect(await reader.senderOf(value, 15)).toBe(cluster.near);
});

test.for(["its leader", "its reader"])(
  "an idle follower that is cut off from %s is left, and used again later",
  async (side) => {
    using cluster = await threeRacks();
    const { near, far, network } = cluster;
    const reader = readerOf(cluster);
    await cluster.pass(5_000);
    if (side === "its reader") reader.muted = near;
    else network.cut(far, near);
    expect(await reader.senderOf("cut", 6_000)).toBe(far);
    await cluster.pass(8_000);
    expect(reader.subscribed.filter((id) => id === near).length).toBeLessThanOrEqual(2);
    reader.muted = 0;
    network.heal();
    await cluster.pass(15_000);
    expect(await reader.senderOf("healed", 100)).toBe(near);
    expect(reader.values).toEqual(["first", "cut", "healed"]);
  },
);

test.for([
  { level: 4, rack: undefined, warning: "feature level 5" },
  { level: 5, rack: "elsewhere", warning: 'no broker is in rack "elsewhere"' },
])("the leader serves, with one warning: $warning", async ({ level, rack, warning }) => {
  using cluster = await threeRacks(level);
  const reader = readerOf(cluster, rack);
  expect(await reader.senderOf("second", 1_000)).toBe(cluster.far);
  expect(reader.warnings).toEqual([expect.stringContaining(warning)]);
});

test("the follower applies quotas and permissions", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster);
  await cluster.settled(reader.client.access().setQuota("default", { fetch: 1_024 }));
  await cluster.pass(1_000);
  await reader.senderOf("x".repeat(20_000), 100);
  const startMs = cluster.kernel.monotonicMs();
  expect(await reader.senderOf("throttled", 60_000)).toBe(cluster.near);
  expect(cluster.kernel.monotonicMs() - startMs).toBeGreaterThan(8_000);
  await enforce(cluster);
  await cluster.pass(1_000);
  expect(reader.error.code).toMatch(/AUTH|DENIED/);
});

test("the leader serves a polling client that keeps coming back, for a minute", async () => {
  using cluster = await threeRacks();
  const { fetch } = cluster.machine(cluster.far).services;
  const rackReader = fetch.rackReader(cluster.rack);
  const poll = async () => {
    const session = fetch.openPollSession(ANONYMOUS);
    session.set({ ...place, topicId: "", offset: 0, maxBytes: 1_000 });
    const limits = { minBytes: 1, maxBytes: 1_000, maxWaitMs: 500, signal: CALL.signal };
    const [{ result }] = await cluster.settled(session.poll({ ...limits, rackReader }, "all"));
    session.close();
    return [result.readReplica, result.nextOffset];
  };
  for (let count = 0; count < 3; count++) expect(await poll()).toEqual([cluster.near, 0]);
  expect(await poll()).toEqual([undefined, 1]);
  await cluster.pass(60_000);
  // No reader has used the lease meanwhile, so it has ended.
  const follower = cluster.machine(cluster.near).services.finder.find(place, "fetch", ANONYMOUS);
  expect(() => follower.read({ offset: 0, maxBytes: 1, rack: cluster.rack })).toThrow(
    "not the leader",
  );
  expect(await poll()).toEqual([cluster.near, 0]);
});
