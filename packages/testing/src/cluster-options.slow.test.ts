import { expect, it } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

it.each([
  [{ broker: 3 }, 'no option "broker"; write "brokers"'],
  [{ "num.partitions": 4 }, 'write settings: { "num.partitions"'],
  [{ clock: "fake" }, 'clock is "fake"; it must be "real" or "virtual"'],
])("a test cluster refuses %o", async (options, says) => {
  await expect(startTestCluster(options as object)).rejects.toThrow(says);
});

it("a test cluster starts at a date of another library, which converts to a number", async () => {
  const startMs = Date.UTC(2001, 0);
  const startAt = { valueOf: () => startMs } as Date;
  await using cluster = await startTestCluster({ clock: "virtual", startAt });
  expect(new Date(cluster.now()).toISOString()).toMatch(/^2001-01-01T/);
});

it("a test cluster's client takes no brokers", async () => {
  await using cluster = await startTestCluster();
  expect(() => cluster.connect({ brokers: ["127.0.0.1:1"] } as object)).toThrow('"brokers"');
});
