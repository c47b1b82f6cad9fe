// Pauses and seeks across rebalances, and before the first assignment.
import { silentLogger } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import type { Consumer } from "../api/consumer.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;
let log: Stratalog;
let warnings: string[];

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  warnings = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => warnings.push(text) };
  log = connect({ brokers: orders.cluster.addresses, logger });
  // Partition p has the values p and p + 4.
  await orders.fillEvenly(8);
});

afterEach(async () => {
  await log.close({ timeoutMs: 500 });
  await orders.stop();
});

const at = (partition: number) => ({ topic: "orders", partition });
const member = (options = {}) => orders.member(options, log);
const fixed = (offset: number | "latest" = 0) =>
  log.consumer({ assign: [0, 1, 2, 3].map((partition) => ({ ...at(partition), offset })) });

const READERS = {
  run: (consumer: Consumer, see: (text: string | null) => void) =>
    consumer.run({ handler: (record) => see(record.text()) }),
  async loop(consumer: Consumer, see: (text: string | null) => void) {
    for await (const record of consumer) see(record.text());
  },
  async batches(consumer: Consumer, see: (text: string | null) => void) {
    for await (const batch of consumer.batches()) for (const record of batch) see(record.text());
  },
};

/** Reads in the background, into the returned list. */
function read(consumer: Consumer, how: keyof typeof READERS = "run"): number[] {
  const seen: number[] = [];
  void READERS[how](consumer, (text) => void seen.push(Number(text)));
  return seen;
}

/** Expects exactly these values, also after the time in which further ones would have arrived. */
async function expectOnly(seen: readonly number[], values: readonly number[]): Promise<void> {
  await until(() => seen.length >= values.length);
  await delay(30);
  expect(seen.toSorted((a, b) => a - b)).toEqual(values);
}

/** A member that has read the partitions 0 and 2, and one that holds the others unread. */
async function pair(how?: keyof typeof READERS) {
  const [staying, leaving] = [member(), member()];
  staying.pause();
  leaving.pause();
  const seen = read(staying, how);
  await until(() => staying.assignment.length === 4);
  read(leaving);
  await until(() => leaving.assignment.length === 2);
  staying.resume();
  await until(() => seen.length === 4);
  seen.length = 0;
  const inherit = async (): Promise<void> => {
    await leaving.close();
    await until(() => staying.assignment.length === 4);
  };
  return { staying, seen, inherit };
}

describe("a pause of the whole consumer", () => {
  test.each(["run", "loop", "batches"] as const)("holds later partitions: %s", async (how) => {
    const { staying, seen, inherit } = await pair(how);
    staying.pause();
    await inherit();
    await expectOnly(seen, []);
    staying.resume();
    await expectOnly(seen, [1, 3, 5, 7]);
  });

  test("lets a program resume a later partition alone", async () => {
    const { staying, seen, inherit } = await pair();
    staying.pause();
    staying.resume([]);
    await inherit();
    staying.resume([at(1)]);
    await expectOnly(seen, [1, 5]);
  });

  test("ends with a list from before a rebalance, except for partitions paused by name", async () => {
    const { staying, seen, inherit } = await pair();
    const before = staying.assignment;
    staying.pause();
    await inherit();
    staying.pause([at(3)]);
    staying.resume(before);
    await expectOnly(seen, [1, 5]);
  });

  test("holds no later partitions once one is resumed by name", async () => {
    const { staying, seen, inherit } = await pair();
    staying.pause();
    staying.resume([at(0)]);
    await inherit();
    await expectOnly(seen, [1, 3, 5, 7]);
  });

  test("holds when a handler pauses again during resume", async () => {
    const consumer = member();
    let count = 0;
    const handler = (): void => {
      count++;
      consumer.pause();
    };
    void consumer.run({ handler, concurrency: 1 });
    for (let round = 1; round <= 4; round++) {
      await until(() => count >= round);
      await delay(10);
      expect(count).toBe(round);
      consumer.resume();
    }
  });
});

test("the pause of one partition ends when the partition leaves", async () => {
  const consumer = member();
  consumer.pause([at(1)]);
  const seen = read(consumer);
  await expectOnly(seen, [0, 2, 3, 4, 6, 7]);
  const other = member();
  other.pause();
  read(other);
  await until(() => other.assignment.length === 2);
  consumer.resume(consumer.assignment);
  await other.close();
  await expectOnly(seen, [0, 1, 2, 3, 4, 5, 6, 7]);
});

describe.each([
  ["a member", () => member()],
  ["a reader of fixed partitions", () => fixed()],
])("before its first assignment, %s", (_, create) => {
  test("can be paused, except for some partitions", async () => {
    const consumer = create();
    consumer.pause();
    consumer.resume([at(2)]);
    const seen = read(consumer);
    await expectOnly(seen, [2, 6]);
    consumer.resume();
    await expectOnly(seen, [0, 1, 2, 3, 4, 5, 6, 7]);
  });

  test("follows the last seek of each partition", async () => {
    const consumer = create();
    consumer.seek({ ...at(0), offset: 0 });
    await consumer.seekTo("latest");
    consumer.seek({ ...at(1), offset: 1 });
    await consumer.seekTo("earliest", [at(2)]);
    await expectOnly(read(consumer), [2, 5, 6]);
    expect(warnings).toEqual([]);
  });

  test("gets the records that are sent after a seek to the end", async () => {
    const consumer = create();
    await consumer.seekTo("latest");
    await orders.log.producer().send({ ...at(3), value: "8" });
    await expectOnly(read(consumer), [8]);
  });

  test("follows a seek that is not awaited, and comes after the start of its run", async () => {
    const consumer = create();
    const seen = read(consumer);
    void consumer.seekTo("latest");
    await until(() => consumer.positions.filter(({ lag }) => lag === 0n).length === 4);
    expect(seen).toEqual([]);
  });

  test("refuses what can never take effect", async () => {
    const consumer = create();
    const other = { topic: "other", partition: 0 };
    expect(() => consumer.pause([other])).toThrow(RangeError);
    expect(() => consumer.seek({ ...at(-1), offset: 0 })).toThrow(RangeError);
    await expect(consumer.seekTo("earliest", [other])).rejects.toThrow(RangeError);
    await expect(consumer.seekTo({ timestamp: new Date("never") })).rejects.toThrow();
    consumer.pause(consumer.assignment);
    expect(warnings).toEqual([expect.stringContaining("pause has no effect with an empty list")]);
  });
});

describe("a seek before the first assignment", () => {
  test("overrides committed offsets, but only once", async () => {
    for (const partition of [0, 1, 2, 3]) orders.group.offsets.set(`orders/${partition}`, 1);
    const consumer = member();
    await consumer.seekTo("earliest");
    const seen = read(consumer);
    await until(() => seen.length === 8);
    await until(() => orders.storedCount === 8);
    const other = member();
    read(other);
    await until(() => other.assignment.length === 2);
    await other.close();
    await until(() => consumer.assignment.length === 4);
    await expectOnly(seen, [0, 1, 2, 3, 4, 5, 6, 7]);
  });

  test("needs no other start offset", async () => {
    const consumer = member({ fromBeginning: false, autoOffsetReset: "none" });
    await consumer.seekTo({ timestamp: 0 });
    expect(await take(consumer, 8)).toHaveLength(8);
  });

  test("counts when it comes while the start offsets are committed", async () => {
    const consumer = member({ fromBeginning: false });
    const { commits } = orders.group;
    commits.push = (...added) => {
      if (commits.length === 0) consumer.seek({ ...at(1), offset: 1 });
      return Array.prototype.push.apply(commits, added);
    };
    await expectOnly(read(consumer), [5]);
  });

  test("warns of partitions that go to another member", async () => {
    const [first, second] = [member(), member()];
    read(first);
    await until(() => first.assignment.length === 4);
    second.seek({ ...at(0), offset: 0 });
    second.pause([at(2)]);
    read(second);
    await until(() => warnings.length === 2);
    expect(warnings[0]).toContain("pause has no effect on orders/2");
    expect(warnings[1]).toContain("seek has no effect on orders/0");
  });

  test("cannot be committed by a consumer that nobody reads", async () => {
    const consumer = member();
    consumer.pass();
    await consumer.commit();
    await consumer.seekTo("latest");
    await expect(consumer.commit()).rejects.toThrow("admin.resetOffsets");
    expect(orders.group.commits).toEqual([]);
  });
});

test("a seek warns or throws while the consumer has lost its partitions", async () => {
  const consumer = member();
  await take(consumer, 1);
  orders.group.heldJoins = [];
  for (const id of orders.group.members.keys()) orders.group.fence(id);
  await until(() => consumer.assignment.length === 0);
  expect(() => consumer.seek({ ...at(0), offset: 0 })).toThrow(RangeError);
  await consumer.seekTo("earliest");
  expect(warnings.at(-1)).toContain("seekTo has no effect");
});

test("a member on standby does not keep a seek for its takeover", async () => {
  orders.cluster.createTopic("single", 1);
  const [active, standby] = [member({ topics: ["single"] }), member({ topics: ["single"] })];
  await orders.log.producer().send({ topic: "single", value: "1" });
  await expectOnly(read(active), [1]);
  const seen = read(standby);
  await until(() => standby.status.state === "running");
  await standby.seekTo("earliest");
  expect(warnings).toEqual([expect.stringContaining("seekTo has no effect")]);
  expect(() => standby.seek({ topic: "single", partition: 0, offset: 0 })).toThrow(RangeError);
  await active.close();
  await orders.log.producer().send({ topic: "single", value: "2" });
  await expectOnly(seen, [2]);
});

test("a paused run that closes fills the gaps before its done records", async () => {
  const records = ["a", "a", "b"].map((key, n) => ({ key, partition: 0, value: String(8 + n) }));
  await orders.log.producer().sendBatch({ topic: "orders", records });
  const consumer = member();
  const slow = Promise.withResolvers<void>();
  const seen: number[] = [];
  const running = consumer.run({
    concurrency: 4,
    orderBy: "key",
    async handler(record) {
      if (record.text() === "8") await slow.promise;
      seen.push(Number(record.text()));
    },
  });
  await until(() => seen.length === 9);
  consumer.pause();
  const closing = consumer.close();
  slow.resolve();
  await Promise.all([closing, running]);
  expect([seen.slice(9), orders.storedCount]).toEqual([[8, 9], 11]);
});

test("a paused run makes no last attempt when it gives up a partition", async () => {
  const consumer = member();
  let callCount = 0;
  const running = consumer.run({
    retry: { backoffMs: 3_600_000, maxBackoffMs: 3_600_000 },
    handler() {
      callCount++;
      throw new Error("the database is down");
    },
  });
  await until(() => callCount === 4);
  consumer.pause();
  await consumer.close();
  await running;
  expect([callCount, orders.storedCount]).toEqual([4, 0]);
});

test.each([
  ["seek", false, []],
  ["seekTo", false, []],
  ["seek", true, ["0"]],
  ["pause", false, ["0"]],
])("after %s, an earlier batch with whole: %s delivers %j", async (call, whole, values) => {
  const consumer = log.consumer({ assign: [{ ...at(0), offset: 0 }] });
  const batches = consumer.batches({ max: 1, whole })[Symbol.asyncIterator]();
  const { value: earlier } = await batches.next();
  await orders.fillEvenly(4);
  await batches.next();
  if (call === "seek") consumer.seek({ ...at(0), offset: 0 });
  else if (call === "seekTo") await consumer.seekTo("earliest");
  else consumer.pause();
  expect([...earlier].slice(0, 1).map((record) => record.text())).toEqual(values);
});

test.each([
  [[2], ["0", "4"]],
  [[3], ["0", "4"]],
  [[1], ["0"]],
  [[1, 3], ["0"]],
])("after seeks to %j, an earlier batch still delivers %j", async (offsets, values) => {
  const consumer = log.consumer({ assign: [{ ...at(0), offset: 0 }] });
  const batches = consumer.batches({ max: 2, maxWaitMs: 60_000 })[Symbol.asyncIterator]();
  const { value: earlier } = await batches.next();
  await orders.fillEvenly(8);
  await batches.next();
  for (const offset of offsets) consumer.seek({ ...at(0), offset });
  expect([...earlier].map((record) => record.text())).toEqual(values);
});

test('a new group with autoOffsetReset "none" is told to reset its offsets', async () => {
  const consumer = member({ fromBeginning: false, autoOffsetReset: "none" });
  await expect(take(consumer, 1)).rejects.toThrow("strata group reset-offsets");
});
