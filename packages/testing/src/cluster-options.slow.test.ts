import { afterEach, expect, it, vi } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

afterEach(() => vi.restoreAllMocks());

it("warns of each option that a test cluster or its client ignores", async () => {
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const options = { broker: 3, "num.partitions": 4, clock: "fake", storage: "memory" };
  await using cluster = await startTestCluster(options as object);
  await cluster.connect({ brokers: ["127.0.0.1:1"] } as object).close();
  expect(written.mock.calls.map(([line]) => line)).toEqual([
    expect.stringContaining('no option "broker": it is ignored; write "brokers"'),
    expect.stringContaining('write settings: { "num.partitions"'),
    expect.stringContaining('clock is "fake"; it must be "real" or "virtual"'),
    expect.stringContaining('cluster.connect has no option "brokers"'),
  ]);
}, 60_000);
