import { expect, it } from "vitest";
import { BrokerMetrics } from "./broker-metrics.ts";
import { addTransactionMetrics } from "./transaction-metrics.ts";

function partition(isLeader: boolean, oldestOpen?: { openedAtMs?: number }) {
  return { isLeader, bounds: { oldestOpen }, describe: () => ({ abortedTransactionCount: 2 }) };
}

it("the oldest transaction is seen by its coordinator, and without one by its partition", async () => {
  const metrics = new BrokerMetrics();
  const active = [{ sinceMs: 99_000 }, { sinceMs: 10_000 }];
  const partitions = [
    partition(true, { openedAtMs: 40_000 }),
    partition(true, {}),
    partition(true),
    partition(false, { openedAtMs: 0 }),
  ];
  addTransactionMetrics(metrics, {
    clock: { wallMs: () => 100_000 },
    active: () => active,
    decidedCounts: new Map([["timeout", 3]]),
    partitions: () => partitions as never,
    byTopic: () => new Map([["orders", partitions as never]]),
  });
  const scrape = async () =>
    (await metrics.registry.metrics()).match(/(?<=^stratalog_transactions_).*/gm);
  expect(await scrape()).toEqual([
    "open 2",
    "oldest_open_seconds 90",
    'decided_total{reason="timeout"} 3',
    "held_partitions 2",
    "aborted_ranges 8",
    'aborted_ranges_max{topic="orders"} 2',
  ]);
  active.length = 0;
  expect(await scrape()).toContain("oldest_open_seconds 60");
});
