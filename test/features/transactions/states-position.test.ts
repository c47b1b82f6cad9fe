// The states of a transform go on after what operators and new versions do, or say where they can.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { followAdvice, Totals } from "./totals.ts";

let cluster: TestCluster;
let log: Stratalog;
let serial = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

const admin = () => log.admin();
const follow = (message: string) => followAdvice(message, cluster.addresses[0]);

/** A transform that has handled these numbers. */
async function totalsOf(...values: number[]): Promise<Totals> {
  const totals = await new Totals(log, `totals-${++serial}`).create();
  await totals.send(values);
  await totals.run();
  return totals;
}

async function runWithoutStates({ name }: Totals): Promise<void> {
  await using consumer = log.consumer({ group: name, topics: [name] });
  const running = consumer.run({ handler: () => {} });
  await Promise.race([running, admin().waitForGroup(name, { topic: name, to: "end" })]);
}

describe("states go on", () => {
  it("after a reset has skipped a bad record", async () => {
    const totals = await totalsOf(10);
    await totals.send(["{oops", 1]);
    await expect(totals.run()).rejects.toMatchObject({ code: "SERDE_FAILED" });
    await admin().resetOffsets(totals.name, { to: { shift: 1 } });
    await totals.run();
    expect(await totals.results()).toEqual([10, 11]);
  });

  it("after a skip at the very offset that an error has named", async () => {
    const totals = await totalsOf(10);
    await totals.send(["{oops", 1]);
    await admin().deleteGroup(totals.name);
    await follow(await totals.refusal());
    await expect(totals.run()).rejects.toMatchObject({ code: "SERDE_FAILED" });
    await admin().resetOffsets(totals.name, { to: { shift: 1 } });
    await totals.run();
    expect(await totals.results()).toEqual([10, 11]);
  });

  it("after a seek ahead, also at the next start", async () => {
    const totals = await totalsOf(10);
    const place = { topic: totals.name, partition: 0 };
    {
      await using instance = totals.start();
      await totals.send([1]);
      await admin().waitForGroup(totals.name, { topic: totals.name, to: "end" });
      instance.consumer.pause([place]);
      await totals.send([100, 2]);
      instance.consumer.seek({ ...place, offset: 3 });
      instance.consumer.resume([place]);
      const waiting = admin().waitForGroup(totals.name, { topic: totals.name, to: "end" });
      await Promise.race([instance.running, waiting]);
    }
    await totals.send([4]);
    await totals.run();
    expect(await totals.results()).toEqual([10, 11, 13, 17]);
  });

  it("with a further input, without it, and when it comes back", async () => {
    const totals = await totalsOf(10, 0);
    const more = `${totals.name}-more`;
    const both = { topics: [totals.name, more] };
    await totals.send([-3, 0], more);
    await totals.run(both);
    await totals.send([100]);
    await totals.send([-1], more);
    await totals.run();
    // The states alone know where they are in the input that is left out.
    await admin().deleteOffsets(totals.name, { topic: more });
    const message = await totals.refusal(both);
    expect(message).toContain(`go on at offset 2 of ${more}/0`);
    await follow(message);
    await totals.run(both);
    expect(await totals.results()).toEqual([10, 10, 7, 7, 107, 106]);
  });

  it("while a deployment adds an input, and the members have different topics", async () => {
    const totals = await new Totals(log, "rolling").create(2);
    const topics = ["rolling", "rolling-more"];
    const keys = ["ann", "bob", "cy", "di"];
    const round = async (topic: string): Promise<void> => {
      for (const key of keys) await totals.send([1], topic, key);
    };
    const caughtUp = (topic: string) => admin().waitForGroup("rolling", { topic, to: "end" });
    await using next = totals.start({ topics });
    for (const topic of topics) await round(topic);
    await Promise.race([next.running, Promise.all(topics.map(caughtUp))]);
    {
      // The old version takes one partition of the first input, and none of the second.
      await using old = totals.start();
      const hasPartition = () => expect.poll(() => old.consumer.assignment).toHaveLength(1);
      await Promise.race([next.running, old.running, hasPartition()]);
      for (const topic of topics) await round(topic);
    }
    await Promise.race([next.running, Promise.all(topics.map(caughtUp))]);
    expect((await totals.results()).toSorted((a, b) => a - b)).toEqual(
      [1, 2, 3, 4].flatMap((n) => keys.map(() => n)),
    );
  });

  it("with a further input that lacks its first records only if from says so", async () => {
    const totals = await totalsOf(10);
    const more = `${totals.name}-more`;
    const both = { topics: [totals.name, more] };
    await totals.send([-3, -1], more);
    await admin().deleteRecords(more, { before: { offset: 1 } });
    expect(await totals.refusal(both)).toContain('from: "earliest"');
    await totals.run({ ...both, from: "earliest" });
    expect(await totals.results()).toEqual([10, 9]);
  });

  it("and write nothing to their topic unless they change", async () => {
    const totals = await totalsOf(10);
    await totals.send([0, 0]);
    await totals.run();
    const stored = await Array.fromAsync(log.replay({ topic: totals.states }), (r) => r.text());
    expect(stored).toEqual(["10"]);
  });
});

describe("states name the offsets at which they go on", () => {
  it.each<[string, string, (totals: Totals) => Promise<unknown>]>([
    ["a reset back", "moved back", ({ name }) => admin().resetOffsets(name, { to: "earliest" })],
    ["a deletion of the group", "reset or deleted", ({ name }) => admin().deleteGroup(name)],
    [
      "a deletion of its offsets",
      "reset or deleted",
      ({ name }) => admin().deleteOffsets(name, { topic: name }),
    ],
    ["a run without them", "without its states", runWithoutStates],
  ])("after %s", async (_what, why, mistake) => {
    const totals = await totalsOf(1, 2);
    await totals.send([4]);
    await mistake(totals);
    await totals.send([8]);
    const message = await totals.refusal();
    expect(message).toMatch(new RegExp(`${why}.* go on at offset 2 of ${totals.name}/0`));
    await follow(message);
    await totals.run();
    expect(await totals.results()).toEqual([1, 3, 7, 15]);
  });

  it("in all partitions at once", async () => {
    const totals = await new Totals(log, "wide").create(4);
    const keys = ["ann", "bob", "cy", "di", "ed", "flo", "gus", "hal"];
    for (const key of keys) await totals.send([1], totals.name, key);
    await totals.run();
    for (const key of keys) await totals.send([2], totals.name, key);
    await runWithoutStates(totals);
    expect(await follow(await totals.refusal())).toBeGreaterThan(1);
    await totals.run();
    expect((await totals.results()).toSorted((a, b) => a - b)).toEqual([
      ...keys.map(() => 1),
      ...keys.map(() => 3),
    ]);
  });

  it("and the records that are gone by then", async () => {
    const totals = await totalsOf(1);
    await totals.send([2, 4]);
    await admin().deleteGroup(totals.name);
    await admin().deleteRecords(totals.name, { before: { offset: 2 } });
    const message = await totals.refusal();
    expect(message).toContain("without the deleted records from offset 1 on");
    await follow(message);
    await totals.run();
    expect(await totals.results()).toEqual([1, 5]);
  });
});

describe("an input that was deleted and created again", () => {
  async function withReplacedInput() {
    const totals = await totalsOf(1, 2);
    const { name } = totals;
    const { topicId } = await admin().describeTopic(name);
    await totals.send([4]);
    await admin().deleteTopic(name);
    await admin().createTopic({ name });
    await totals.send([100, 200, 400]);
    const message = await totals.refusal();
    expect(message).toMatch(`${name} was deleted and created again`);
    expect(message).toMatch(`strata topic restore ${name}`);
    return { totals, name, topicId, message };
  }

  it("is named, and the states go on once the old one is back", async () => {
    const { totals, name, topicId } = await withReplacedInput();
    await admin().deleteTopic(name);
    await admin().undeleteTopic({ name, topicId });
    await totals.run();
    expect(await totals.results()).toEqual([1, 3, 7]);
  });

  it("is read from its start after a reset", async () => {
    const { totals, message } = await withReplacedInput();
    await follow(message);
    await totals.run();
    expect(await totals.results()).toEqual([1, 3, 103, 303, 703]);
  });
});

it("refuses what would damage the topic of the states, until their group is deleted", async () => {
  const totals = await totalsOf(1, 2);
  const { name, states } = totals;
  const change = (set, dryRun = false) => admin().alterConfig(states, { set }, { dryRun });
  await change({ "cleanup.policy": "compact,delete" });
  const harms = [
    () => change({ "retention.ms": "60000" }, true),
    () => change({ "retention.ms": "60000" }),
    () => change({ "retention.bytes": "1000" }),
    () => change({ "cleanup.policy": "delete" }),
    () => change({ "index.keys": "true" }),
    () => admin().deleteRecords(states, { before: { offset: 1 } }),
  ];
  for (const harm of harms)
    await expect(harm()).rejects.toThrow(`group ${name} keeps its states in topic ${states}`);
  await totals.send([4]);
  await totals.run();
  expect(await totals.results()).toEqual([1, 3, 7]);

  await admin().deleteGroup(name);
  await change({ "retention.ms": "60000" });
  await admin().deleteRecords(states, { before: { offset: 1 } });
});
