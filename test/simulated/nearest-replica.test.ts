import { encodeUtf8, silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { frameCodec } from "@stratalog/log-store";
import { topicByName } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { decodeWireMessages, PEER_MESSAGE } from "@stratalog/raft-host/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { SimNode } from "@stratalog/simulator";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { enforce } from "./administrator.ts";

// Which broker serves a reader with a rack, and when, in simulated time.

const place = { topic: "orders", partition: 0 };

async function threeRacks({ settings = [], config = {}, values = ["first"] } = {}) {
  const cluster = new ChangingCluster({ seed: 1, founders: 3, joiners: 0, settings });
  const store = new MemoryObjectStore();
  for (const machine of cluster.machines) {
    machine.settings = [...machine.settings, `rack=rack-${machine.id}`];
    machine.store = store;
  }
  await cluster.start(1, 2, 3);
  await cluster.createTopic(config);
  await cluster.produce(0, values);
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
    busy: Promise.resolve(),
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
    for await (const record of client.consumer({ assign })) {
      seen.values.push(record.text());
      await seen.busy;
    }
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

test("the first reader gets the newest record without a heartbeat", async () => {
  using cluster = await threeRacks();
  await cluster.produce(0, ["newest"]);
  await cluster.pass(5);
  const readAt = (id) =>
    cluster
      .machine(id)
      .services.finder.find(place, "fetch", ANONYMOUS)
      .read({ offset: 1, maxBytes: 1_000, rack: cluster.rack });
  await cluster.until(() => readAt(cluster.far).readReplica === cluster.near);
  await cluster.pass(5);
  expect(await readAt(cluster.near)).toMatchObject({ nextOffset: 2 });
});

test("a lease leaves an idle group asleep", async () => {
  using cluster = await threeRacks();
  await cluster.pass(60_000);
  const { group } = topicByName(cluster.image, place.topic).partitions[0];
  const sent = [];
  cluster.network.tap = (from, to, kind, payload) => {
    if (kind !== PEER_MESSAGE.raft) return;
    sent.push(...decodeWireMessages(payload, frameCodec, { from, to }));
  };
  const reader = readerOf(cluster);
  await cluster.pass(5_000);
  expect(reader.senders).toEqual([cluster.near]);
  expect(sent.filter((each) => each.group === group)).toEqual([]);
});

test("a follower serves a quiet partition after a restart", async () => {
  using cluster = await threeRacks();
  await cluster.pass(60_000);
  cluster.crash(cluster.near);
  await cluster.start(cluster.near);
  await cluster.pass(5_000);
  const reader = readerOf(cluster);
  await cluster.pass(1_000);
  expect(reader.senders).toEqual([cluster.near]);
});

test("a follower leads its reader past compacted records and removed tombstones", async () => {
  using cluster = await threeRacks({
    settings: ["log.cleaner.backoff.ms=200"],
    config: {
      "cleanup.policy": "compact",
      "max.compaction.lag.ms": "100",
      "delete.retention.ms": "0",
    },
    values: [],
  });
  const write = async (...updates) => {
    for (const update of updates) {
      const builder = new BatchBuilder();
      const value = update.endsWith("=") ? null : encodeUtf8(update);
      builder.append({ key: encodeUtf8(update[0]), value, timestampMs: 1 });
      const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 };
      await cluster.retried(0, (leader) => leader.produce(request));
    }
    await cluster.pass(10_000);
  };
  await write("a=1", "b=1", "c=1", "a=", "c=2");
  const reader = readerOf(cluster);
  await cluster.pass(1_000);
  await write("c=3", "c=4");
  await write("a=2");
  expect(reader.values).toEqual(["b=1", "c=2", "c=3", "c=4", "a=2"]);
  expect(reader.subscribed).toEqual([cluster.far, cluster.near]);
  expect(reader.senders).not.toContain(cluster.far);
});

test("the leader serves what is only in the archive, and the follower the rest", async () => {
  const values = Array.from({ length: 20 }, (_, index) => `${index}`.padEnd(2_000));
  using cluster = await threeRacks({
    settings: ["remote.storage.url=file:///archive"],
    config: {
      "remote.storage.enable": "true",
      "remote.upload.interval.ms": "1000",
      "segment.bytes": "16384",
      "local.retention.bytes": "0",
    },
    values,
  });
  await cluster.pass(90_000);
  const reader = readerOf(cluster);
  await cluster.pass(1_000);
  expect(reader.senders[0]).toBe(cluster.far);
  expect(await reader.senderOf("local", 100)).toBe(cluster.near);
  expect(reader.values).toEqual([...values, "local"]);
  expect(reader.subscribed).toEqual([cluster.far, cluster.near]);
});

test("a follower's reader begins anew in a topic that was deleted and created again", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster);
  expect(await reader.senderOf("old", 1_000)).toBe(cluster.near);
  // The reader misses the deletion, and its position is a valid offset of the new topic.
  reader.muted = cluster.near;
  await cluster.settled(reader.client.admin().deleteTopic(place.topic));
  await cluster.createTopic();
  await cluster.produce(0, ["a", "b", "c"]);
  reader.muted = 0;
  await cluster.pass(40_000);
  expect(reader.error).toBeUndefined();
  expect(await reader.senderOf("d", 100)).toBe(cluster.near);
  expect(reader.values).toEqual(["first", "old", "a", "b", "c", "d"]);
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

test("a busy reader keeps its unread records when it leaves a follower", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster);
  const work = Promise.withResolvers();
  reader.busy = work.promise;
  await cluster.pass(1_000);
  await cluster.produce(0, ["unread"]);
  await cluster.pass(1_000);
  expect(reader.senders).toEqual([cluster.near, cluster.near]);
  cluster.network.cut(cluster.far, cluster.near);
  await cluster.pass(10_000);
  expect(reader.values).toEqual(["first"]);
  work.resolve();
  expect(await reader.senderOf("last", 6_000)).toBe(cluster.far);
  expect(reader.values).toEqual(["first", "unread", "last"]);
});

test("the leader serves an unknown rack, with one warning", async () => {
  using cluster = await threeRacks();
  const reader = readerOf(cluster, "elsewhere");
  expect(await reader.senderOf("second", 1_000)).toBe(cluster.far);
  expect(reader.warnings).toEqual([expect.stringContaining('no broker is in rack "elsewhere"')]);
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
  const rackReader = fetch.rackReader({ rack: cluster.rack, mayRedirect: true });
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
