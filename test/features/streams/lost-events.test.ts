// An event store keeps its events, and gives no answer that lacks some of them.
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client/fetch";
import { startHttpGateway } from "@stratalog/http-api";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, describe, expect, it } from "vitest";
import { readAll } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";

const DAY_MS = 86_400_000;
const SUM = { initial: () => 0, fold: (sum, event) => sum + event };
const failure = (subcode: string) => ({ code: "OFFSET_OUT_OF_RANGE", details: { subcode } });
const [REMOVED, DELETED] = [failure("events-removed"), failure("entity-deleted")];

const settings = { "retention.ms": 7 * DAY_MS, "retention.bytes": 1_000_000 };
const cluster = await startTestCluster({ clock: "virtual", settings });
const log = cluster.connect({ logger: silentLogger });
const admin = log.admin();
const [port = 0] = await freePorts(1);
const where = { cluster: { brokers: cluster.addresses }, host: "127.0.0.1", port };
const gateway = await startHttpGateway({ ...where, logger: silentLogger });
const web = connect({ url: gateway.url });

afterAll(async () => {
  await gateway.stop();
  await cluster.stop();
});

/** A store in which ann has the events 1, 2, 4 and 8, at the offsets 0 to 3. */
async function newStore(topic: string, options = {}) {
  await admin.createTopic({ name: topic, partitions: 1, keyIndex: true, ...options });
  const stream = log.stream({ topic, ...SUM });
  await stream.update("ann", { decide: () => [1, 2, 4, 8] });
  return stream;
}

const removeBefore = (topic: string, offset: number) =>
  admin.deleteRecords(topic, { before: { offset } });

describe("the brokers' retention", () => {
  const retentionOf = async (topic: string) =>
    (await admin.describeTopic(topic)).config
      .filter(({ name }) => name.startsWith("retention."))
      .map(({ value }) => value);

  it("spares a topic with a key index, whenever that was added", async () => {
    await newStore("kept");
    for (const name of ["indexed-later", "clicks"]) {
      await admin.createTopic({ name, partitions: 1 });
      await log.stream({ topic: name }).append("ann", [15]);
    }
    await admin.alterConfig("indexed-later", { set: { "index.keys": "true" } });
    const startOfClicks = async () => {
      await cluster.advance(8 * DAY_MS);
      return (await admin.listOffsets({ topic: "clicks", at: "earliest" }))[0].offset;
    };
    await expect.poll(startOfClicks, { interval: 500 }).toBe(1n);
    for (const topic of ["kept", "indexed-later"]) {
      expect(await retentionOf(topic)).toEqual(["-1", "-1"]);
      expect((await log.stream({ topic, ...SUM }).load("ann")).state).toBe(15);
    }
  });

  it("does not become the own retention of an event store that is protected", async () => {
    await newStore("protected", { deletionProtection: true });
    await newStore("protected-later");
    await admin.alterConfig("protected-later", { set: { "deletion.protection": "true" } });
    for (const topic of ["protected", "protected-later"]) {
      expect(await retentionOf(topic)).toEqual(["-1", "-1"]);
    }
  });
});

describe("a store whose first records are gone", () => {
  it("refuses whatever depends on an entity's history, and stores nothing", async () => {
    const topic = "cut";
    const stream = await newStore(topic);
    await removeBefore(topic, 1);
    await admin.alterConfig(topic, { set: { "retention.ms": "-1" } });
    const command = { decide: () => [16] };
    const calls = [
      // The first two calls find the entity in the stream's cache.
      () => stream.update("ann", command),
      () => stream.load("ann"),
      () => log.stream({ topic, ...SUM }).load("nobody"),
      () => stream.update("ann", { ...SUM, initial: 0, ...command }),
      () => log.updateStreams((tx) => tx.update(stream, "ann", command)),
      () => log.updateStreams((tx) => tx.append(stream, "bob", [1], { expected: "none" })),
      () => stream.append("bob", [1], { expected: "none" }),
      () => stream.read("ann"),
      () => stream.read("ann", { from: 2 }),
      () => stream.last("bob"),
      () => web.stream({ topic }).read("ann"),
      () => web.stream({ topic }).append("bob", [1], { expected: "none" }),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toMatchObject(REMOVED);
    expect(await readAll(log.replay({ topic, keys: ["ann", "bob"] }))).toHaveLength(3);
  });

  it("takes appends without a condition, also from a batch with refused ones", async () => {
    const stream = await newStore("blind");
    await removeBefore("blind", 1);
    const expectations = ["any", "none", "any", "none", "any"] as const;
    const outcomes = await Promise.allSettled(
      expectations.map((expected, at) => stream.append(`key-${at}`, [1], { expected })),
    );
    expect(outcomes.map(({ status }) => status === "fulfilled")).toEqual(
      expectations.map((expected) => expected === "any"),
    );
  });

  it("loads again once the loss is accepted, until the next one", async () => {
    const stream = await newStore("accepted");
    await removeBefore("accepted", 1);
    await admin.alterConfig("accepted", { set: { "accepted.start.offsets": "0:1" } });
    expect((await stream.load("ann")).state).toBe(14);
    await stream.append("bob", [1], { expected: "none" });
    await removeBefore("accepted", 2);
    await expect(stream.load("ann")).rejects.toMatchObject(REMOVED);
  });

  it.each([
    ["unlimited", { set: { "retention.ms": "-1" } }],
    ["reset", { reset: ["retention.ms"] }],
  ])("goes on when its own retention is %s, until the next loss", async (topic, change) => {
    await newStore(topic, { config: { "retention.ms": String(365 * DAY_MS) } });
    const load = () => log.stream({ topic, ...SUM }).load("ann");
    await removeBefore(topic, 1);
    await admin.alterConfig(topic, change);
    expect((await load()).state).toBe(14);
    await removeBefore(topic, 2);
    await expect(load()).rejects.toMatchObject(REMOVED);
  });
});

describe("a later page", () => {
  const CLIENTS = { sdk: log, fetch: web };
  const READERS = ["sdk", "fetch"].flatMap((client) => [
    [client, "forwards"],
    [client, "backwards"],
  ]);

  async function firstPage(topic: string, client: string, direction: string) {
    const reader = CLIENTS[client].stream({ topic });
    const { next } = await reader.read("ann", { direction, max: 2 });
    return () => reader.read("ann", { direction, max: 2, from: next });
  }

  it.each(READERS)("fails after a deletion or a replacement: %s, %s", async (client, direction) => {
    const stream = await newStore(`replaced-${client}-${direction}`);
    const readOn = await firstPage(stream.topic, client, direction);
    await stream.append("ann", [16]);
    expect((await readOn()).events).toEqual(direction === "forwards" ? [4, 8] : [2, 1]);
    await stream.delete("ann");
    await expect(readOn()).rejects.toMatchObject(DELETED);
    await stream.append("ann", [32]);
    await expect(readOn()).rejects.toMatchObject(DELETED);
  });

  it.each(READERS)("fails if its events have expired: %s, %s", async (client, direction) => {
    const config = { "retention.ms": String(DAY_MS) };
    const stream = await newStore(`expired-${client}-${direction}`, { config });
    const readOn = await firstPage(stream.topic, client, direction);
    await removeBefore(stream.topic, 3);
    await expect(readOn()).rejects.toMatchObject(REMOVED);
    expect((await stream.load("ann")).state).toBe(8);
  });

  it("fails once an erasure has removed it, which is no loss for other entities", async () => {
    const stream = await newStore("erased", { erasure: { withinMs: DAY_MS } });
    const readOn = await firstPage("erased", "sdk", "backwards");
    await stream.append("bob", [1]);
    const written = await stream.delete("ann", { erase: true });
    const isErased = async () => {
      await cluster.advance(DAY_MS);
      return (await admin.describeErasure(written)).isErased;
    };
    await expect.poll(isErased, { interval: 500 }).toBe(true);
    await expect(readOn()).rejects.toMatchObject(DELETED);
    expect((await stream.load("bob")).state).toBe(1);
  });
});
