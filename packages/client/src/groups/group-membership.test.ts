// Members of a group that join, leave and are removed.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

/** Why the consumer lost partitions, in order. */
function revocationsOf(consumer: Consumer): readonly string[] {
  const reasons: string[] = [];
  consumer.on("revoked", (_partitions, reason) => {
    reasons.push(reason);
  });
  return reasons;
}

describe("a member of a group", () => {
  test("shares partitions with another member without losing or repeating a record", async () => {
    await orders.fillEvenly(400);
    const first = orders.member();
    const second = orders.member();
    const seen: number[] = [];
    const run = async (consumer: Consumer): Promise<void> => {
      for await (const record of consumer) {
        seen.push(Number(record.text()));
        if (seen.length < 100) await new Promise((resolve) => setImmediate(resolve));
      }
    };
    const loops = [run(first)];
    await until(() => seen.length > 20);
    loops.push(run(second));
    await until(() => seen.length >= 400);
    await until(() => second.assignment.length === 2);
    await first.close();
    await until(() => second.assignment.length === 4);
    await second.close();
    await Promise.all(loops);
    expect([...seen].sort((a, b) => a - b)).toEqual(Array.from({ length: 400 }, (_, i) => i));
  });

  test("reads nothing of new partitions before its listeners have returned", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member();
    consumer.on("assigned", async (partitions) => {
      await delay(50);
      for (const each of partitions) consumer.seek({ ...each, offset: 9 });
    });
    expect([...(await take(consumer, 4))].sort((a, b) => a - b)).toEqual([36, 37, 38, 39]);
  });

  test("survives a listener that seeks in a partition that was lost meanwhile", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member();
    let calls = 0;
    consumer.on("assigned", async (partitions) => {
      calls++;
      // Removed while it asks its database for the offset.
      if (calls === 1) for (const id of orders.group.members.keys()) orders.group.fence(id);
      if (calls === 1) await until(() => consumer.assignment.length === 0);
      for (const each of partitions) consumer.seek({ ...each, offset: 9 });
    });
    expect([...(await take(consumer, 4))].sort((a, b) => a - b)).toEqual([36, 37, 38, 39]);
  });

  test("gives up a partition only after its loop has finished the record", async () => {
    await orders.fillEvenly(4);
    const events: string[] = [];
    const first = orders.member();
    first.on("revoked", (partitions, reason) => {
      events.push(`revoked ${partitions.map(({ partition }) => partition).join()} ${reason}`);
    });
    let release: () => void = () => {};
    const busy = new Promise<void>((resolve) => {
      release = resolve;
    });
    const loop = (async () => {
      for await (const record of first) {
        // Takes long over a record of a partition that the second member will get.
        if (record.partition % 2 === 1) {
          events.push("busy");
          await busy;
        }
      }
    })();
    await until(() => events.includes("busy"));
    const second = orders.member();
    const reading = take(second, 1);
    // The member learns of the rebalance over a socket and keeps its record.
    await until(() => orders.group.members.size === 2);
    await delay(200);
    expect(events).toEqual(["busy"]);
    release();
    await until(() => second.assignment.length === 2);
    expect(events.at(-1)).toBe("revoked 1,3 moved");
    await first.close();
    await second.close();
    await Promise.all([loop, reading]);
  });

  test("can be closed while its loop holds up a revocation", async () => {
    await orders.fillEvenly(4);
    const first = orders.member();
    let isBusy = false;
    let release: () => void = () => {};
    const busy = new Promise<void>((resolve) => {
      release = resolve;
    });
    const loop = (async () => {
      for await (const record of first) {
        isBusy = record.partition % 2 === 1;
        if (isBusy) await busy;
      }
    })();
    await until(() => isBusy);
    const second = orders.member();
    const reading = take(second, 1);
    await until(() => first.assignment.length === 4 && orders.group.members.size === 2);
    await delay(50);
    await first.close({ timeoutMs: 1_000 });
    release();
    await loop;
    expect((await reading).length).toBe(1);
    await until(() => second.assignment.length === 4);
  });

  test("commits only the read records of a batch that was revoked while it was read", async () => {
    const producer = orders.log.producer();
    const values = Array.from({ length: 10 }, (_, index) => String(index));
    await Promise.all(
      values.map((value) => producer.send({ topic: "orders", partition: 1, value })),
    );
    await producer.close();
    const first = orders.member();
    let isBusy = false;
    let release: () => void = () => {};
    const busy = new Promise<void>((resolve) => {
      release = resolve;
    });
    const seen: string[] = [];
    const loop = (async () => {
      for await (const batch of first.batches()) {
        for (const record of batch) {
          seen.push(record.text() ?? "");
          isBusy = seen.length === 3;
          if (isBusy) await busy;
        }
      }
    })();
    await until(() => isBusy);
    const second = orders.member();
    const reading = take(second, 7);
    // The member learns of the rebalance over a socket and keeps its record.
    await until(() => orders.group.members.size === 2);
    await delay(200);
    release();
    expect(await reading).toEqual([3, 4, 5, 6, 7, 8, 9]);
    expect(seen).toEqual(["0", "1", "2"]);
    await Promise.all([first.close(), second.close(), loop]);
  });

  test("does not hold up a rebalance after its loop was left", async () => {
    await orders.fillEvenly(40);
    const first = orders.member();
    await take(first, 1);
    for await (const batch of first.batches()) {
      expect(batch.count).toBeGreaterThan(0);
      break;
    }
    const second = orders.member();
    const reading = take(second, 5);
    await until(() => second.assignment.length === 2);
    expect((await reading).length).toBe(5);
    expect(first.assignment.length).toBe(2);
  });

  test("sends heartbeats while the loop is busy", async () => {
    await orders.fillEvenly(4);
    for await (const record of orders.member()) {
      expect(record.offset).toBe(0n);
      const before = orders.group.pings;
      await until(() => orders.group.pings > before + 3);
      break;
    }
  });

  test("keeps its partitions when its stream breaks", async () => {
    await orders.fillEvenly(400);
    const consumer = orders.member();
    const revoked: unknown[] = [];
    consumer.on("revoked", (partitions) => {
      revoked.push(partitions);
    });
    const seen: number[] = [];
    for await (const record of consumer) {
      seen.push(Number(record.text()));
      if (seen.length === 50) orders.group.breakStreams();
      if (seen.length === 100) orders.group.coordinator = 2;
      if (seen.length === 120) orders.group.breakStreams();
      if (seen.length === 400) break;
    }
    await consumer.commit();
    expect(new Set(seen).size).toBe(400);
    expect(revoked).toEqual([]);
    expect(orders.storedCount).toBe(400);
  });

  test("holds a report back until its new stream is welcomed", async () => {
    const { group } = orders;
    const [first, second] = [orders.member(), orders.member()];
    let finishRevoking: (() => void) | undefined;
    first.on("revoked", (_partitions, reason) => {
      if (reason === "lost" || finishRevoking !== undefined) return undefined;
      return new Promise<void>((resolve) => {
        finishRevoking = resolve;
      });
    });
    const runs = [first.run({ handler: () => {} })];
    await until(() => first.assignment.length === 4);
    runs.push(second.run({ handler: () => {} }));
    await until(() => finishRevoking !== undefined);
    const held: (() => void)[] = [];
    group.heldJoins = held;
    group.breakStreams();
    await until(() => held.length === 2);
    finishRevoking?.();
    await until(() => first.assignment.length === 2);
    // A call on the same connection arrives after whatever the member has written.
    await orders.fillEvenly(4);
    for (const answer of held) answer();
    await until(() => second.assignment.length === 2);
    expect(group.earlyCount).toBe(0);
    await Promise.all([first.close(), second.close(), ...runs]);
  });

  test("loses its partitions when it is fenced, reports that, and joins again", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member();
    const reasons = revocationsOf(consumer);
    let count = 0;
    for await (const record of consumer) {
      expect(record.topic).toBe("orders");
      count++;
      if (count === 20) for (const id of orders.group.members.keys()) orders.group.fence(id);
      if (count === 20) await until(() => reasons.length === 1);
      if (count >= 20 && reasons.length === 1 && count === 45) break;
      if (count === 40)
        await orders.log.producer().sendBatch({ topic: "orders", records: extra(20) });
    }
    expect(reasons).toEqual(["lost"]);
  });

  test("leaves when no loop reads, and joins again with the next loop", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ maxPollIntervalMs: 200 });
    await take(consumer, 1);
    await until(() => orders.group.members.size === 0);
    expect(consumer.assignment).toEqual([]);
    expect((await take(consumer, 4)).length).toBe(4);
    consumer.pass();
    await until(() => orders.group.members.size === 0);
    const broken = consumer.run({
      retry: { attempts: 1 },
      handler: () => {
        throw new Error("no stock");
      },
    });
    await expect(broken).rejects.toThrow("no stock");
    await until(() => orders.group.members.size === 0);
    // It stays in the group while a loop waits for records.
    const seen = new Set<number>();
    const running = consumer.run({ handler: (record) => void seen.add(Number(record.text())) });
    await until(() => orders.storedCount === 40);
    await delay(400);
    expect(orders.group.members.size).toBe(1);
    await consumer.close();
    await running;
  });

  test("may resume a paused partition that it has lost", async () => {
    await orders.fillEvenly(4);
    const consumer = orders.member();
    const reasons = revocationsOf(consumer);
    await take(consumer, 1);
    const paused = consumer.assignment;
    consumer.pause(paused);
    const held: (() => void)[] = [];
    orders.group.heldJoins = held;
    for (const id of orders.group.members.keys()) orders.group.fence(id);
    await until(() => reasons.length === 1);
    expect(consumer.assignment).toEqual([]);
    consumer.resume(paused);
    orders.group.heldJoins = undefined;
    for (const answer of held) answer();
    expect(await take(consumer, 1)).toHaveLength(1);
  });

  test("leaves after a loop that ended with an error", async () => {
    const end = new AbortController();
    const consumer = orders.member({ maxPollIntervalMs: 200, signal: end.signal });
    const reading = take(consumer, 1);
    await until(() => consumer.assignment.length === 4);
    end.abort();
    await expect(reading).rejects.toMatchObject({ code: "ABORTED" });
    await until(() => orders.group.members.size === 0);
  });

  test("leaves when its loop is stuck, and joins again when the loop continues", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ maxPollIntervalMs: 200 });
    const reasons = revocationsOf(consumer);
    let count = 0;
    for await (const record of consumer) {
      expect(record.topic).toBe("orders");
      count++;
      if (count === 1) await until(() => reasons.length === 1 && orders.group.members.size === 0);
      if (count === 20) break;
    }
    expect(orders.group.members.size).toBe(1);
  });

  test("keeps its static name after it was stuck, although its old member still leaves", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ maxPollIntervalMs: 200, instanceId: "one" });
    const reasons = revocationsOf(consumer);
    const { group } = orders;
    let count = 0;
    for await (const record of consumer) {
      expect(record.topic).toBe("orders");
      count++;
      if (count === 20) break;
      if (count > 1) continue;
      // Its leave is lost, and it reconnects too late to repeat it.
      group.isGone = true;
      group.breakStreams();
      const [member] = group.members.values();
      group.members.clear();
      if (member !== undefined) group.members.set("next", { ...member, memberId: "next" });
      await until(() => reasons.length === 1);
      group.isGone = false;
      await delay(300);
    }
    expect(count).toBe(20);
  });

  test.each([
    ["finds no coordinator", () => void (orders.group.isGone = true)],
    ["gets no answer to its join", () => void (orders.group.heldJoins = [])],
  ])("loses its partitions at its session timeout while it %s", async (_, cutOff) => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ sessionTimeoutMs: 1_000 });
    const reasons = revocationsOf(consumer);
    await take(consumer, 10);
    cutOff();
    orders.group.breakStreams();
    await delay(700);
    expect(consumer.assignment).toHaveLength(4);
    await delay(400);
    expect([reasons, consumer.assignment]).toEqual([["lost"], []]);
    orders.group.isGone = false;
    orders.group.heldJoins = undefined;
    await until(() => consumer.assignment.length === 4);
    expect(await take(consumer, 5)).toHaveLength(5);
  });

  test("keeps its partitions beyond the session timeout once it has joined again", async () => {
    await orders.fillEvenly(40);
    const consumer = orders.member({ sessionTimeoutMs: 1_000 });
    const reasons = revocationsOf(consumer);
    await take(consumer, 10);
    orders.group.breakStreams();
    await delay(1_500);
    expect([reasons, consumer.assignment.length]).toEqual([[], 4]);
  });
});

function extra(count: number): readonly { readonly partition: number; readonly value: string }[] {
  return Array.from({ length: count }, (_, index) => ({ partition: index % 4, value: "1000" }));
}
