import { setTimeout as sleep } from "node:timers/promises";
import type { Stratalog } from "@stratalog/client";
import { describe, expect, it, vi } from "vitest";
import { startTestCluster } from "@stratalog/testing";

it("slow replays and views report progress between single events", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const topic = "events";
  await log.admin().createTopic({ name: topic, partitions: 1 });
  const producer = log.producer();
  for (const key of "abc") await producer.send({ topic, key, value: "x" });
  // Each record seems to take a second.
  const now = performance.now.bind(performance);
  let spentMs = 0;
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => now() + spentMs);
  const fold = (): number => (spentMs += 1_000);
  const told: bigint[] = [];
  const options = { topic, onProgress: ({ done }) => told.push(done) };
  for await (const _ of log.replay(options)) fold();
  expect(told.splice(0)).toEqual([0n, 1n, 2n, 3n]);
  await log.materialize({ ...options, fold });
  expect(told).toEqual([0n, 1n, 2n, 3n]);
});

describe("a loop that slows down within a batch", () => {
  const topic = "events";
  const records = Array.from({ length: 200 }, (_none, value) => ({ key: "k", value }));

  async function fill(log: Stratalog): Promise<void> {
    await log.admin().createTopic({ name: topic, partitions: 1 });
    await log.producer().sendBatch({ topic, records });
  }

  it("gets reports even if it never lets a timer run", async () => {
    await using cluster = await startTestCluster();
    await using log = cluster.connect();
    await fill(log);
    const now = performance.now.bind(performance);
    let spentMs = 0;
    using _clock = vi.spyOn(performance, "now").mockImplementation(() => now() + spentMs);
    let handledCount = 0;
    const told: number[] = [];
    const onProgress = ({ done }): void => {
      expect(done).toBe(BigInt(handledCount));
      told.push(handledCount);
    };
    for await (const _ of log.replay({ topic, onProgress, progressIntervalMs: 10 })) {
      if (++handledCount > 100) spentMs += 10;
    }
    const slow = [100, ...told.filter((count) => count > 100)];
    const gaps = slow.slice(1).map((count, index) => count - slow[index]);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(16);
  });

  it("gets a report after the first record that outlasts the interval", async () => {
    await using cluster = await startTestCluster();
    await using log = cluster.connect();
    await fill(log);
    const told: bigint[] = [];
    const onProgress = ({ done }) => told.push(done);
    for await (const { offset } of log.replay({ topic, onProgress, progressIntervalMs: 10 })) {
      if (offset === 100n || offset === 101n) await sleep(50);
    }
    expect(told).toEqual(expect.arrayContaining([101n, 102n]));
  });
});
