import { namedBackup, sealJson, seriesPrefix } from "@stratalog/archive/testing";
import { backupOfProgress } from "@stratalog/coordinators";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { emptyImage, replayMetadata } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { describe, expect, it, vi } from "vitest";
import { planResumption } from "./plan-resumption.ts";

/** Each topic has one partition, whose Raft group has this number. */
const GROUP = {
  orders: 1,
  invoices: 2,
  ledger: 3,
  scratch: 4,
  events: 5,
  refunds: 6,
  [GROUPS_TOPIC]: 7,
};
const CONFIG = { events: { "index.keys": "true" }, refunds: { "message.id.window.ms": "1000" } };
const IMAGE = [
  { type: "feature-level-raised", level: 4 },
  { type: "cluster-formed", clusterId: "shop", voters: [1] },
  ...Object.entries(GROUP).map(([name, group]) => {
    const partitions = [{ partition: 0, group, replicas: [{ brokerId: 1, replicaEpoch: 1 }] }];
    const config = CONFIG[name] ?? {};
    return { type: "topic-created", topicId: name, name, kind: "clients", config, partitions };
  }),
  {
    type: "queues-changed",
    topicId: "orders",
    queues: [{ number: 1, name: "mail" }],
    nextNumber: 2,
  },
].reduce(replayMetadata, emptyImage());
const ORDERS = { topicId: "orders", partition: 0 };
const TRANSFORM = { producerIds: [7], since: [] };

function billing(offset: number, transactions?: object) {
  const offsets = [{ ...ORDERS, topic: "orders", offset, metadata: "", committedMs: offset + 2 }];
  return { groupId: "billing", assignor: "uniform", begun: [], offsets, transactions };
}

/** `written` has the ends of the records of producer 7. */
function backup(offset, ends, { transactions, written = {}, jobs, firstOffset = 0 } = {}) {
  const queue = { queue: 1, firstOffset, jobs: { unfinished: [], dead: [], ...jobs } };
  return {
    groups: offset === undefined ? [] : [billing(offset, transactions)],
    partitions: jobs === undefined ? [] : [{ group: GROUP.orders, queues: [queue] }],
    ends: Object.entries(ends).map(([topic, endOffset]) => {
      const producers = topic in written ? [{ producerId: 7, lastOffset: written[topic] - 1 }] : [];
      return { group: GROUP[topic] ?? 99, endOffset, producers };
    }),
  };
}

/** Plans for 100 restored orders and 20 restored results in each topic. */
async function plan(backups, { firstNumber = 1, startOffset = 0, coordinator, ...choices } = {}) {
  const store = new MemoryObjectStore();
  const reads = vi.spyOn(store, "get");
  for (const [at, content] of backups.entries()) {
    // The clock runs backwards, which must not matter.
    const info = { number: firstNumber + at, term: 1, takenMs: 1e6 - at };
    const { name } = namedBackup(seriesPrefix("shop", "progress"), info);
    store.objects.set(name, content === "damaged" ? new Uint8Array(20) : sealJson(content));
  }
  store.objects.set("own", sealJson(backupOfProgress(coordinator ?? [])));
  const ends = { orders: 100, invoices: 20, ledger: 20, events: 20, refunds: 20 };
  const partitions = Object.entries(ends).map(([topicId, endOffset]) => {
    const state = { startOffset, endOffset };
    return { topicId, partition: 0, state, knownEndOffset: endOffset, queues: [] };
  });
  const groups = [{ partition: 0, backup: { name: "own", takenMs: 0 } }];
  const { archive, resumption } = await planResumption(
    IMAGE,
    { partitions, groups },
    { store, ...choices },
  );
  const [group, queue] = ["group", "queue"].map((kind) =>
    resumption.consumers.find((one) => one.kind === kind),
  );
  return {
    ...group,
    offset: archive.groups[0].backup.groups[0]?.offsets[0]?.offset,
    queue: { ...queue, ...archive.partitions[0].resumedQueues[0].jobs },
    byName: Object.fromEntries(resumption.consumers.map((one) => [one.name, one])),
    lagging: resumption.laggingTopics,
    damagedCount: archive.damagedBackups.length,
    readCount: reads.mock.calls.length,
  };
}

const SERIES = [10, 20, 30].map((offset) => backup(offset, { invoices: offset, ledger: 3 }));
const succeeded = (offset, count) => ({ offset, count, outcome: "done" });
const LATE = { invoices: 21 };

describe("a group", () => {
  it("resumes from the newest backup whose ends are restored, and an idle topic does not count", async () => {
    expect(await plan(SERIES)).toMatchObject({
      offset: 20,
      from: "verified",
      repeatedCount: 10,
      pendingCount: 80,
      lagging: ["invoices"],
    });
  });

  it.each([
    ["is not rewound for a topic without an archive", [backup(30, { scratch: 9 })], 30],
    ["is rewound for a topic that the metadata lacks", [SERIES[0], backup(30, { new: 1 })], 10],
    ["begins at the start if it is newer than that backup", [backup(undefined, {}), SERIES[2]], 0],
    ["begins at the start if the first backup is too new", [SERIES[2]], 0],
    ["begins at the start instead of a mark for the end", [backup(-1, {}), SERIES[2]], 0],
    ["keeps a later reset", [SERIES[1], backup(5, LATE), backup(25, LATE)], 5],
    ["passes a damaged backup", [SERIES[0], "damaged", SERIES[2]], 10],
  ])("%s", async (_, backups, offset) => {
    const damagedCount = backups.includes("damaged") ? 1 : 0;
    expect(await plan(backups)).toMatchObject({ offset, from: "verified", damagedCount });
  });

  it("is unverified without a backup that is old enough", async () => {
    const unverified = { offset: 30, from: "unverified" };
    expect(await plan([SERIES[2]], { firstNumber: 9 })).toMatchObject(unverified);
    expect(await plan([], { coordinator: [billing(30)] })).toMatchObject(unverified);
  });

  it("does not trust later commits in its coordinator's backup", async () => {
    const coordinator = [billing(50)];
    expect(await plan([SERIES[1]], { coordinator })).toMatchObject({
      offset: 20,
      repeatedCount: 30,
    });
    expect(await plan([backup(undefined, {})], { coordinator })).toMatchObject({ offset: 0 });
  });

  it("reports the records that it cannot read again", async () => {
    expect(await plan(SERIES, { startOffset: 24 })).toMatchObject({
      offset: 24,
      deletedCount: 4,
      repeatedCount: 6,
    });
  });

  it("reports them after a rewind too, which cannot bring them back", async () => {
    expect(await plan(SERIES, { startOffset: 24, rewind: ["*"] })).toMatchObject({
      deletedCount: 4,
    });
  });

  it("reports those that came after the backup, if the group is newer than that", async () => {
    const deletedCountAfter = async (orders: number) =>
      (await plan([backup(undefined, { orders }), SERIES[2]], { startOffset: 24 })).deletedCount;
    expect(await deletedCountAfter(10)).toBe(14);
    expect(await deletedCountAfter(26)).toBe(0);
  });

  it("is also rewound in partitions where it has not committed", async () => {
    const begun = [{ topicId: "orders", partitionCount: 1 }];
    const coordinator = [{ ...billing(0), begun, offsets: [] }];
    expect(await plan([], { coordinator })).toMatchObject({
      uncommittedCount: 100,
      repeats: "expected",
    });
    expect(await plan([], { coordinator, rewind: ["billing"] })).toMatchObject({
      offset: 0,
      pendingCount: 100,
    });
  });

  it("follows the operator's choice", async () => {
    expect(await plan(SERIES, { rewind: ["*"] })).toMatchObject({ offset: 0, from: "start" });
    expect(await plan(SERIES, { rewind: ["*"], keepNewest: ["billing"] })).toMatchObject({
      offset: 30,
    });
    expect(await plan(SERIES, { keepNewest: ["*"], resume: ["billing"] })).toMatchObject({
      from: "verified",
    });
    await expect(plan(SERIES, { rewind: ["biling"] })).rejects.toThrow("it has billing, mail");
    await expect(plan(SERIES, { rewind: ["mail"], keepNewest: ["mail"] })).rejects.toThrow(
      "choose one",
    );
  });

  it("finds an old backup without reading all later ones", async () => {
    const { offset, readCount } = await plan([SERIES[0], ...Array(500).fill(SERIES[2])]);
    expect(offset).toBe(10);
    expect(readCount).toBeLessThan(100);
  });
});

describe("a transform", () => {
  const step = (offset, written, transactions = TRANSFORM) =>
    backup(offset, { invoices: 50, ledger: 50 }, { transactions, written });

  it("is not rewound for the plain records of other producers, whose topics are named", async () => {
    const backups = [SERIES[0], step(40, { ledger: 20 })];
    expect(await plan(backups)).toMatchObject({
      offset: 40,
      unverifiedTopics: ["invoices", "ledger"],
    });
    expect(await plan(backups, { rewind: ["*"] })).toMatchObject({ unverifiedTopics: [] });
    expect(await plan([SERIES[0], step(10, {})])).toMatchObject({ unverifiedTopics: [] });
  });

  it.each([
    ["jobs", { orders: 101 }],
    ["events", { events: 21 }],
    ["messages with ids", { refunds: 21 }],
    ["records of an unknown topic", { new: 1 }],
  ])("goes back for lost %s, which its handler may have written", async (_, ends) => {
    const late = backup(40, ends, { transactions: TRANSFORM });
    expect(await plan([SERIES[0], step(30, {}), late])).toMatchObject({ offset: 30 });
  });

  it("does not pass a lost result whose producer the partition has forgotten", async () => {
    expect(await plan([SERIES[0], step(30, { ledger: 21 }), step(40, {})])).toMatchObject({
      offset: 10,
    });
  });

  it("goes back to where all partitions have its results", async () => {
    const steps = [step(30, { ledger: 15, invoices: 20 }), step(40, { ledger: 20, invoices: 21 })];
    expect(await plan([SERIES[0], ...steps])).toMatchObject({ offset: 30, isTransactional: true });
  });

  it("does not pass commits whose output is unknown", async () => {
    const mixed = { ...TRANSFORM, since: [{ ...ORDERS, offset: 11 }] };
    expect(await plan([SERIES[0], step(40, { ledger: 20 }, mixed)])).toMatchObject({ offset: 10 });
  });
});

describe("a chain", () => {
  /** Each stage is a group with its input, its offset there, and the output of its transactions. */
  async function chain(stages, scannedTo = 100) {
    const groups = stages.map(([groupId, topic, offset], producerId) => ({
      ...billing(0, { producerIds: [producerId], since: [] }),
      groupId,
      offsets: [{ ...billing(offset).offsets[0], topicId: topic, topic }],
    }));
    const ends = stages.flatMap(([, , , output], producerId) =>
      output
        ? { group: GROUP[output], endOffset: 1, producers: [{ producerId, lastOffset: 0 }] }
        : [],
    );
    return (await plan([{ ...backup(undefined, {}, { jobs: { scannedTo } }), groups, ends }]))
      .byName;
  }
  const cycle = (offset) => [
    ["c", "invoices", offset, "ledger"],
    ["b", "ledger", 20, "orders"],
    ["a", "orders", 100, "invoices"],
    ["other", "events", 20],
  ];

  it.each([
    ["reads again", 19],
    ["has lost finished input", 21],
  ])("is followed through groups, queues and a cycle from a stage that %s", async (_, offset) => {
    expect(await chain(cycle(offset))).toMatchObject({
      b: { pendingCount: 0, repeats: "expected", repeatsAfter: ["c"] },
      a: { repeats: "expected", repeatsAfter: ["b"] },
      mail: { repeats: "expected", repeatsAfter: ["b"] },
      c: { repeatsAfter: ["a"] },
      other: { repeats: "possible", repeatsAfter: [] },
    });
  });

  it("may continue anywhere after a queue, whose output is unknown", async () => {
    expect(await chain(cycle(20), 103)).toMatchObject({
      mail: { lostCount: 3, repeats: "expected" },
      a: { repeats: "possible" },
    });
  });

  it("repeats nothing if all stages are finished", async () => {
    expect(Object.values(await chain(cycle(20))).filter((one) => one.repeats)).toEqual([]);
  });
});

describe("a queue", () => {
  const unfinished = [{ offset: 2, count: 1 }];
  const dead = [
    { offset: 0, count: 1, priority: 5, keyHash: 0, failedCount: 3, sinceMs: 1, code: "E" },
  ];
  const covered = backup(undefined, {}, { jobs: { scannedTo: 90, unfinished, dead } });
  const late = (jobs, firstOffset = 0) => backup(undefined, LATE, { jobs, firstOffset });

  it("keeps jobs done behind a dead and a delayed one, and repeats the last ones", async () => {
    const { queue } = await plan([covered, late({ scannedTo: 97, unfinished, dead })]);
    expect(queue).toMatchObject({
      scannedTo: 90,
      unfinished,
      dead,
      pendingCount: 11,
      repeatedCount: 7,
    });
  });

  it("keeps outcomes, but none for jobs that run again or were lost unfinished", async () => {
    const cancelled = { offset: 10, count: 1, outcome: "cancelled" };
    const outcomes = [succeeded(0, 10), cancelled, succeeded(11, 86)];
    const jobs = { scannedTo: 97, unfinished: [{ offset: 3, count: 1 }], dead, outcomes };
    const { queue } = await plan([covered, late(jobs)], { startOffset: 20 });
    expect(queue.outcomes).toEqual([
      succeeded(1, 2),
      succeeded(4, 6),
      cancelled,
      succeeded(11, 79),
    ]);
  });

  it("keeps a later reset", async () => {
    const { queue } = await plan([covered, late({ scannedTo: 40 }), late({ scannedTo: 100 })]);
    expect(queue.scannedTo).toBe(40);
  });

  it("runs a dead job that may have been revived", async () => {
    const { queue } = await plan([covered, late({ scannedTo: 90, unfinished })]);
    expect(queue).toMatchObject({ unfinished: [{ offset: 0, count: 1 }, ...unfinished], dead: [] });
  });

  it.each([
    ["", covered, []],
    [" after a rewind", covered, ["mail"]],
    [" if it is newer than the backup", backup(undefined, { orders: 89 }), []],
  ])("reports the jobs that it cannot run again%s", async (_, first, rewind) => {
    const { queue } = await plan([first, late({ scannedTo: 100, dead })], {
      startOffset: 95,
      rewind,
    });
    expect(queue).toMatchObject({ scannedTo: 95, deletedCount: 6 });
  });

  it("does not go back before its creation", async () => {
    const { queue } = await plan([late({ scannedTo: 100 }, 95)]);
    expect(queue).toMatchObject({ scannedTo: 95, repeatedCount: 5 });
  });
});
