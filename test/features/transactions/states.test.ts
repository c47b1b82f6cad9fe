// The states of `consumer.transform`: no habit of a handler or an operator makes one wrong.
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { json, type Stratalog, string } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

const DAY_MS = 86_400_000;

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

function count({ value }, { states }): void {
  states.set("n", (states.get("n") ?? 0) + value);
}

/** An input topic, and a group of the same name that keeps its states in NAME-states. */
async function newMeter(partitions = 1) {
  const topic = `meter-${++serial}`;
  const states = { topic: `${topic}-states` };
  await log.admin().createTopic({ name: topic, partitions });
  const producer = log.producer({ value: json() });
  const start = (options = {}, reading = {}) => {
    const member = { group: topic, topics: [topic], key: string, value: json(), ...reading };
    const consumer = log.consumer(member);
    const running = consumer.transform({ states, handler: count, ...options });
    running.catch(() => {});
    return { consumer, running, [Symbol.asyncDispose]: () => consumer.close() };
  };
  return {
    topic,
    states,
    start,
    send: (key, value, more = {}) => producer.send({ topic, key, value, ...more }),
    /** Runs an instance until all input is committed. */
    async run(options = {}, reading = {}): Promise<void> {
      await using instance = start(options, reading);
      const { group = topic, topics = [topic] } = reading;
      const waits = topics.map((each) =>
        log.admin().waitForGroup(group, { topic: each, to: "end" }),
      );
      await Promise.race([instance.running, Promise.all(waits)]);
    },
    /** The states as a view has them. */
    async stored(name = states.topic) {
      const fold = (_state, record) => record.value ?? undefined;
      const view = await log.materialize({ topic: name, key: string, value: json(), fold });
      return Object.fromEntries(
        [...view.entries()].map(([key, state]) => [JSON.parse(key).join("."), state]),
      );
    },
  };
}

describe("the states of a transform", () => {
  it("go on after a restart, and a view reads them", async () => {
    const meter = await newMeter(3);
    for (const round of [1, 2]) {
      for (const key of ["ann", "bob", "ann"]) await meter.send(key, round);
      await meter.run();
    }
    expect(await meter.stored()).toEqual({ "ann.n": 6, "bob.n": 3 });
  });

  it("go on after an operator has changed the cleanup policy of their topic", async () => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await meter.run();
    const set = { "cleanup.policy": "compact,delete" };
    await log.admin().alterConfig(meter.states.topic, { set });
    await meter.send("ann", 2);
    await meter.run();
    expect(await meter.stored()).toEqual({ "ann.n": 3 });
  });

  it("are not changed by a failed or late attempt, or by changing what get has returned", async () => {
    const meter = await newMeter();
    for (const value of ["a", "fails", "late", "dead", "b"]) await meter.send("k", value);
    let lateError: unknown;
    const handler = async ({ value }, { states, attempt }) => {
      const list = states.get("list") ?? [];
      list.push(value);
      states.set("list", list);
      list.push("changed after set");
      states.get("list").push("changed after get");
      if (value === "dead" || (value === "fails" && attempt === 1)) throw new Error("no");
      if (value === "late" && attempt === 1) await sleep(2_500);
      if (value === "b")
        setImmediate(
          () =>
            void Promise.resolve()
              .then(() => states.delete("list"))
              .catch((error) => (lateError = error)),
        );
    };
    await meter.run({
      handler,
      timeoutMs: 2_000,
      retry: { attempts: 3, backoffMs: 1 },
      deadLetter: true,
    });
    expect(await meter.stored()).toEqual({ "k.list": ["a", "fails", "late", "b"] });
    expect(String(lateError)).toContain("after their handler had ended");
  });

  it("read the same before and after a restart, in the same order", async () => {
    const meter = await newMeter();
    const at = new Date(0).toISOString();
    const seen: unknown[] = [];
    const handler = ({ value }, { states }) => {
      if (value === 1) for (const name of ["z", "é", "a"]) states.set(name, { at, name });
      seen.push(states.entries());
    };
    for (const value of [1, 2]) {
      await meter.send("k", value);
      await meter.run({ handler });
    }
    const entries = ["a", "z", "é"].map((name) => [name, { at, name }]);
    expect(seen.at(0)).toEqual(entries);
    expect(seen.at(-1)).toEqual(entries);
  });

  it("keep keys apart that are not UTF-8", async () => {
    const meter = await newMeter();
    const totals: number[] = [];
    const handler = (record, context) => {
      count(record, context);
      totals[record.position] = context.states.get("n");
    };
    for (let round = 0; round < 2; round++) {
      for (const byte of [0xfe, 0xff]) await meter.send(Uint8Array.of(byte), 1);
      await meter.run({ handler }, { key: undefined });
    }
    expect(totals).toEqual([1, 1, 2, 2]);
  });

  it("stay exact by key while handlers overtake each other and transactions abort", async () => {
    const meter = await newMeter(2);
    const records = Array.from({ length: 600 }, (_, at) => ({ key: `k${at % 6}`, value: 1 }));
    await log.producer().sendBatch({ topic: meter.topic, records });
    const transactionalId = meter.topic;
    let [callCount, abortCount] = [0, 0];
    const handler = async (record, context) => {
      count(record, context);
      await sleep(record.key === "k0" ? 3 : 0);
      if (++callCount % 20 !== 0 || abortCount >= 3) return;
      if (await log.admin().abortTransaction(transactionalId)) abortCount++;
    };
    const options = { handler, concurrency: 4, orderBy: "key", commitIntervalMs: 1_000 };
    await meter.run({ ...options, producer: { transactionalId } });
    expect(callCount).toBeGreaterThan(records.length);
    expect(Object.values(await meter.stored())).toEqual([100, 100, 100, 100, 100, 100]);
  });

  it("are removed by a tombstone, even if its handler fails", async () => {
    const meter = await newMeter();
    for (const key of ["ann", "bob", "cy"]) await meter.send(key, 1);
    for (const key of ["ann", "bob"]) await meter.send(key, null);
    await meter.send("ann", 5);
    const handler = (record, context) => {
      if (record.key === "bob" && record.value === null) throw new Error("no");
      count(record, context);
    };
    await meter.run({ handler, retry: false, deadLetter: true });
    expect(await meter.stored()).toEqual({ "ann.n": 5, "cy.n": 1 });
  });

  it("of an idle key are gone by the time of its records, and not by that of the clock", async () => {
    const meter = await newMeter();
    const states = { ...meter.states, idleMs: 10 * DAY_MS };
    const onDay = (day: number) => ({ timestamp: new Date(Date.UTC(2020, 0, day)) });
    for (const key of ["old", "busy"]) await meter.send(key, 1, onDay(1));
    await meter.send("busy", 1, onDay(9));
    await meter.run({ states });
    expect(await meter.stored()).toEqual({ "old.n": 1, "busy.n": 2 });
    for (const key of ["old", "busy"]) await meter.send(key, 10, onDay(18));
    await meter.run({ states });
    expect(await meter.stored()).toEqual({ "old.n": 10, "busy.n": 12 });
  });

  it("are shared by the same key of two topics", async () => {
    const [meter, other] = [await newMeter(3), await newMeter(3)];
    const reading = { topics: [meter.topic, other.topic] };
    for (const round of [1, 2]) {
      for (const key of ["ann", "bob"]) await meter.send(key, round);
      await other.send("ann", 10);
      await meter.run({}, reading);
    }
    expect(await meter.stored()).toEqual({ "ann.n": 23, "bob.n": 3 });
  });

  it("refuse a record without a key, and a state that is too large, as that record's failure", async () => {
    const meter = await newMeter();
    for (const [key, value] of [
      [null, 1],
      ["big", 2_000_000],
      ["ok", 3],
    ])
      await meter.send(key, value);
    const handler = ({ value }, { states }) => states.set("n", "x".repeat(value));
    await meter.run({ handler, deadLetter: true });
    const codes = [];
    for await (const letter of log.replay({ topic: `${meter.topic}.dlq` }))
      codes.push(letter.header("dlq.code"));
    expect(codes).toEqual(["INVALID_REQUEST", "MESSAGE_TOO_LARGE"]);
    expect(await meter.stored()).toEqual({ "ok.n": "xxx" });
  });
});

describe("a transform with states stops, and says how to rebuild,", () => {
  const admin = () => log.admin();
  const offsetsOf = async (group: string) => (await admin().describeGroup(group)).offsets;

  it.each([
    [
      "its group was reset",
      "moved back",
      ({ topic }) => admin().resetOffsets(topic, { to: "earliest" }),
    ],
    ["its group was deleted", "was reset or deleted", ({ topic }) => admin().deleteGroup(topic)],
    [
      "partitions were added",
      "keys have moved.*--repartition",
      // The brokers refuse this from feature level 12 on, unless the offsets hide the states.
      async ({ topic }) => {
        const offsets = await offsetsOf(topic);
        await admin().deleteGroup(topic);
        await admin().addPartitions(topic, 2);
        await admin().commitOffsets(topic, offsets);
      },
    ],
    [
      "its states were deleted",
      "does not exist",
      ({ states }) => admin().deleteTopic(states.topic),
    ],
    [
      "records of its states were deleted",
      "records of that topic were deleted",
      async ({ topic, states }) => {
        const offsets = await offsetsOf(topic);
        await admin().deleteGroup(topic);
        const setPolicy = (policy) =>
          admin().alterConfig(states.topic, { set: { "cleanup.policy": policy } });
        await setPolicy("delete");
        await admin().deleteRecords(states.topic, { before: { offset: 1 } });
        await setPolicy("compact");
        await admin().commitOffsets(topic, offsets);
      },
    ],
    [
      "it has run without states",
      "without its states",
      (meter) => meter.run({ states: undefined, handler: () => {} }),
    ],
    [
      "older offsets were put back",
      "moved back",
      async (meter) => {
        const older = await offsetsOf(meter.topic);
        await meter.run();
        await admin().commitOffsets(meter.topic, older);
      },
    ],
  ])("after %s", async (_what, why, mistake) => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await meter.run();
    await meter.send("ann", 2);
    await mistake(meter);
    await meter.send("ann", 4);
    let callCount = 0;
    await using instance = meter.start({
      handler: () => {
        callCount++;
      },
    });
    await expect(instance.running).rejects.toThrow(
      new RegExp(`${why}.*a new group and a new topic`),
    );
    expect(callCount).toBe(0);
    // The rebuild needs a copy of the input then.
    if (why.endsWith("--repartition")) return;

    await meter.run(
      { states: { topic: `${meter.topic}-rebuilt` } },
      { group: `${meter.topic}-new` },
    );
    expect(await meter.stored(`${meter.topic}-rebuilt`)).toEqual({ "ann.n": 7 });
  });

  it("if the topic has the states of another group", async () => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await meter.run();
    await expect(meter.run({}, { group: "other" })).rejects.toThrow(
      `belong to group ${meter.topic}`,
    );
  });

  it("after a seek back", async () => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await using instance = meter.start();
    await expect.poll(() => meter.stored().catch(() => ({}))).toEqual({ "ann.n": 1 });
    instance.consumer.seek({ topic: meter.topic, partition: 0, offset: 0 });
    await expect(instance.running).rejects.toThrow("offset was moved");
    expect(await meter.stored()).toEqual({ "ann.n": 1 });
  });
});

describe("the totals stay complete", () => {
  const admin = () => log.admin();

  it("if a key's records are in two partitions, by stopping instead of making dead letters", async () => {
    const meter = await newMeter(2);
    const { partition } = await meter.send("ann", 1);
    await meter.send("ann", 2, { partition: 1 - partition });
    await expect(meter.run()).rejects.toThrow(`its key belongs in partition ${partition}`);
    await expect(meter.run({ deadLetter: true })).rejects.toThrow("partitioner=murmur2_random");
  });

  it("if their topic is replaced under the transform, and the old one is restored", async () => {
    const meter = await newMeter();
    const name = meter.states.topic;
    await meter.send("ann", 1);
    await using instance = meter.start();
    await admin().waitForGroup(meter.topic, { topic: meter.topic, to: "end" });
    const { topicId } = await admin().describeTopic(name);
    await admin().deleteTopic(name);
    await admin().createTopic({ name, config: { "cleanup.policy": "compact" } });
    // This gives the client the new topic's id, as its next refresh of the metadata would.
    await meter.stored();
    await meter.send("ann", 2);
    await expect(instance.running).rejects.toMatchObject({
      code: "INVALID_CONFIG",
      message: expect.stringContaining("an earlier one of that name"),
    });
    await instance.consumer.close();
    await admin().deleteTopic(name);
    await admin().undeleteTopic({ name, topicId });
    await meter.run();
    expect(await meter.stored()).toEqual({ "ann.n": 3 });
  });

  it("if their topic is deleted, because an empty partition does not take its name", async () => {
    const meter = await newMeter(4);
    await meter.send("ann", 1);
    await meter.run();
    await admin().deleteTopic(meter.states.topic);
    await meter.send("ann", 2);
    await expect(meter.run()).rejects.toThrow("strata topic restore");
    await admin().undeleteTopic({ name: meter.states.topic });
    await meter.run();
    expect(await meter.stored()).toEqual({ "ann.n": 3 });
  });

  it("after a loop has read records and not committed them", async () => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await meter.run();
    for (const value of [2, 4, 8]) await meter.send("ann", value);
    const { topic, states } = meter;
    const member = { group: topic, topics: [topic], value: json(), commitIntervalMs: 3_600_000 };
    await using consumer = log.consumer(member);
    for await (const { value } of consumer) if (value === 8) break;
    const running = consumer.transform({ states, handler: count });
    await Promise.race([running, admin().waitForGroup(topic, { topic, to: "end" })]);
    expect(await meter.stored()).toEqual({ "ann.n": 15 });
  });

  it.each([
    [
      "were deleted",
      "earliest",
      ({ topic }) => admin().deleteRecords(topic, { before: { offset: 1 } }),
    ],
    [
      "the group has already read",
      "latest",
      (meter) => meter.run({ states: undefined, handler: () => {} }),
    ],
  ])("unless from accepts that they lack records which %s", async (why, from, loseFirst) => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await loseFirst(meter);
    await meter.send("ann", 2);
    await expect(meter.run()).rejects.toThrow(new RegExp(`offset 1, which ${why}.*"${from}"`));
    await meter.run({}, { from });
    await meter.send("ann", 4);
    await meter.run();
    expect(await meter.stored()).toEqual({ "ann.n": 6 });
  });

  it("unless autoOffsetReset accepts that unread records were deleted", async () => {
    const meter = await newMeter();
    await meter.send("ann", 1);
    await meter.run();
    for (const value of [2, 4]) await meter.send("ann", value);
    await admin().deleteRecords(meter.topic, { before: { offset: 2 } });
    await expect(meter.run()).rejects.toThrow('autoOffsetReset: "earliest"');
    await meter.run({}, { autoOffsetReset: "earliest" });
    expect(await meter.stored()).toEqual({ "ann.n": 5 });
  });
});

it("refuses options and topics with which states would go wrong", async () => {
  const [meter, wider] = [await newMeter(), await newMeter(2)];
  const topics = [meter.topic, wider.topic];
  const config = { "cleanup.policy": "compact" };
  await log.admin().createTopic({ name: "declared", partitions: 3, config });
  const refusals = [
    [{ states: { topic: "declared" } }, {}, "it has 3 partitions, and the input 1"],
    [{ orderBy: "none" }, {}, "orderBy must be"],
    [{}, { topics }, "same number of partitions"],
    [{ states: { topic: meter.topic } }, {}, "both an input"],
    [{ states: { topic: wider.topic } }, {}, "cannot keep states"],
    [{ states: { topic: "t", ttl: 5 } }, {}, "ttl"],
  ];
  for (const [at, [options, reading, text]] of refusals.entries()) {
    const run = async () => {
      await using instance = meter.start(options, { group: `refused-${at}`, ...reading });
      await instance.running;
    };
    await expect(run(), text).rejects.toThrow(text);
  }
});

it("leaves no record of a removed state after two days", async () => {
  await using own = await startTestCluster({ clock: "virtual" });
  await using client = own.connect();
  await client.admin().createTopic({ name: "people", partitions: 1 });
  const handle = async (key: string, value: number | null): Promise<void> => {
    await client.producer().send({ topic: "people", key, value });
    await using consumer = client.consumer({ group: "g", topics: ["people"], value: json() });
    const running = consumer.transform({ states: { topic: "counts" }, handler: count });
    await Promise.race([running, client.admin().waitForGroup("g", { topic: "people", to: "end" })]);
  };
  await handle("ann", 7);
  await handle("ann", null);
  await handle("bob", 1);
  /** The brokers compact in real time, so their clock goes on slowly meanwhile. */
  const valuesAfterAMinute = async () => {
    await own.advance(60_000);
    const values = [];
    for await (const record of client.replay({ topic: "counts" }))
      values.push(record.text() ?? null);
    return values;
  };
  expect(await valuesAfterAMinute()).toEqual(["7", null, "1"]);
  for (const left of [[null, "1"], ["1"]]) {
    await own.advance(DAY_MS);
    await expect.poll(valuesAfterAMinute, { interval: 500 }).toEqual(left);
  }
  await handle("bob", 1);
  expect((await valuesAfterAMinute()).at(-1)).toBe("2");
});
