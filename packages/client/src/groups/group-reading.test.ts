// What members of a group read and commit.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

describe("a group with a topic that is deleted", () => {
  test("commits the others as before", async () => {
    orders.cluster.createTopic("returns", 1);
    const consumer = orders.member({ topics: ["orders", "returns"] });
    const reading = take(consumer, 3);
    await until(() => consumer.assignment.length === 5);
    const producer = orders.log.producer();
    await producer.send({ topic: "returns", value: "0" });
    await until(() => orders.group.offsets.get("returns/0") === 1);
    // Read, but no longer committable.
    await producer.send({ topic: "returns", value: "1" });
    orders.cluster.topics.delete("returns");
    await producer.send({ topic: "orders", partition: 0, value: "2" });
    await reading;
    consumer.pass();
    await until(() => orders.storedOf(0) === 1);
  });
});

describe("from", () => {
  const startsOf = async (options: object) => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ fromBeginning: undefined, ...options });
    let starts: number[] | undefined;
    consumer.on("assigned", () => {
      starts = consumer.positions.map(({ offset }) => Number(offset));
    });
    void consumer.run({ handler() {} });
    await until(() => starts !== undefined);
    return starts;
  };

  test.each([
    [{ from: "earliest" }, [0, 0, 0, 0]],
    [{ from: "start" }, [0, 0, 0, 0]],
    [{ from: "latest" }, [10, 10, 10, 10]],
    [{ from: { offset: 3 } }, [3, 3, 3, 3]],
    [{ from: { offsets: { 1: 7 } } }, [0, 7, 0, 0]],
    [{ from: { timestamp: new Date(0) } }, [0, 0, 0, 0]],
    [{}, [0, 0, 0, 0]],
    [{ fromBeginning: false }, [10, 10, 10, 10]],
    [{ autoOffsetReset: "latest" }, [10, 10, 10, 10]],
    [{ from: "earliest", autoOffsetReset: "latest" }, [0, 0, 0, 0]],
    [{ from: "latest", autoOffsetReset: "none" }, [10, 10, 10, 10]],
  ])("%o starts a new group at %j", async (options, expected) => {
    expect(await startsOf(options)).toEqual(expected);
  });

  test("is refused beside an option that names another start", () => {
    expect(() => orders.member({ from: "latest", fromBeginning: true })).toThrow("contradict");
    const assign = [{ topic: "orders", partition: 0, offset: 0 }];
    expect(() => orders.log.consumer({ assign, from: "latest" })).toThrow("assign");
  });

  test("yields to a committed offset", async () => {
    orders.group.offsets.set("orders/2", 5);
    expect(await startsOf({ from: "earliest" })).toEqual([0, 0, 5, 0]);
  });
});

describe("a member of a group", () => {
  test("reads everything once, in order within a partition", async () => {
    await orders.fillEvenly(400);
    const consumer = orders.member();
    const seen = await take(consumer, 400);
    expect([...seen].sort((a, b) => a - b)).toEqual(Array.from({ length: 400 }, (_, i) => i));
    for (const partition of [0, 1, 2, 3]) {
      const own = seen.filter((value) => value % 4 === partition);
      expect(own).toEqual([...own].sort((a, b) => a - b));
    }
    expect(consumer.positions.map(({ lag }) => lag)).toEqual([0n, 0n, 0n, 0n]);
  });

  test("commits the finished records and not the current one", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member();
    await take(consumer, 40);
    await consumer.close();
    expect(orders.storedCount).toBe(39);
  });

  test("continues at the group's committed offset", async () => {
    await orders.fillEvenly(400);
    const first = orders.member();
    const seen = [...(await take(first, 100))];
    await first.commit();
    await first.close();
    expect(orders.storedCount).toBe(100);
    const second = orders.member();
    seen.push(...(await take(second, 300)));
    expect([...seen].sort((a, b) => a - b)).toEqual(Array.from({ length: 400 }, (_, i) => i));
  });

  test("stores the end at which it begins", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.log.consumer({
      group: "billing",
      topics: ["orders"],
      from: "latest",
      commitIntervalMs: 20,
    });
    const assigned = new Promise<void>((resolve) => {
      consumer.on("assigned", () => resolve());
    });
    const reading = take(consumer, 1);
    await assigned;
    await orders.log.producer().send({ topic: "orders", partition: 2, value: "777" });
    expect(await reading).toEqual([777]);
    // The start offset is committed at once, so that a restart before the first record loses none.
    await until(() => orders.group.offsets.get("orders/0") === 10);
  });

  test("ends a commit when its signal aborts, also behind one that waits for the coordinator", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ commitIntervalMs: 10 });
    await take(consumer, 5);
    orders.group.isGone = true;
    orders.group.breakStreams();
    consumer.pass();
    // Its periodic commit is in flight.
    await delay(50);
    const commit = consumer.commit(undefined, { signal: AbortSignal.timeout(100) });
    await expect(commit).rejects.toMatchObject({ code: "ABORTED" });
    await consumer.close({ timeoutMs: 100 });
  });

  test("stores only explicit commits and its start with commit 'manual'", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ commit: "manual" });
    for await (const record of consumer) {
      if (record.partition === 1 && record.offset === 4n) {
        await consumer.commit(record);
        break;
      }
    }
    await consumer.close();
    expect(orders.group.progress).toEqual(
      [0, 5, 0, 0].map((offset, at) => [`orders/${at}`, offset]),
    );
  });

  test("delivers the last record again after a loop was left, in order", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member();
    const seen: number[] = [];
    let failures = 0;
    for (let round = 0; round < 4; round++) {
      try {
        for await (const record of consumer) {
          if (record.position === 5 && failures < 3) throw new Error("the handler failed");
          seen.push(Number(record.text()));
          if (seen.length === 40) break;
        }
      } catch (error) {
        failures++;
        expect(String(error)).toContain("the handler failed");
      }
    }
    expect(failures).toBe(3);
    expect([...seen].sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
    for (const partition of [0, 1, 2, 3]) {
      const own = seen.filter((value) => value % 4 === partition);
      expect(own).toEqual([...own].sort((a, b) => a - b));
    }
  });

  test("delivers the last record again after a break, unless pass was called", async () => {
    await orders.fillEvenly(4);
    const consumer = orders.log.consumer({
      assign: [{ topic: "orders", partition: 0, offset: 0 }],
    });
    expect(await take(consumer, 1)).toEqual([0]);
    expect(await take(consumer, 1)).toEqual([0]);
    consumer.pass();
    expect(consumer.positions[0]?.offset).toBe(1n);
    await orders.log.producer().send({ topic: "orders", partition: 0, value: "9" });
    expect(await take(consumer, 1)).toEqual([9]);
  });
});
