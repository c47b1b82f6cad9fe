import { expect, it } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

it.each([
  [{ broker: 3 }, 'no option "broker"; write "brokers"'],
  [{ "num.partitions": 4 }, 'write settings: { "num.partitions"'],
  [{ clock: "fake" }, 'clock is "fake"; it must be "real" or "virtual"'],
])("a test cluster refuses %o", async (options, says) => {
  await expect(startTestCluster(options as object)).rejects.toThrow(says);
});

it("a test cluster's client takes no brokers", async () => {
  await using cluster = await startTestCluster();
  expect(() => cluster.connect({ brokers: ["127.0.0.1:1"] } as object)).toThrow('"brokers"');
});
