import { expect, it, vi } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

it("slow replays and views report progress between single events", {
  timeout: 60_000,
}, async () => {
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
