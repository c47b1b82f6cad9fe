import type { Clock } from "@stratalog/base";
import type { PartitionService } from "@stratalog/partition";
import { type BrokerMetrics, oncePerScrape } from "./broker-metrics.ts";

/** What the metrics of transactions are read from, at each scrape. */
export interface TransactionSources {
  readonly clock: Pick<Clock, "wallMs">;
  /** The transactions coordinated here that have not finished, with the time of their opening. */
  active(): Iterable<{ readonly sinceMs: number }>;
  readonly decidedCounts: ReadonlyMap<string, number>;
  /** The replicas of partitions on this broker. */
  partitions(): readonly Pick<PartitionService, "isLeader" | "bounds">[];
  byTopic(): ReadonlyMap<string, readonly Pick<PartitionService, "describe">[]>;
}

export function addTransactionMetrics(metrics: BrokerMetrics, sources: TransactionSources): void {
  const holders = oncePerScrape(() =>
    sources.partitions().flatMap((each) => (each.isLeader && each.bounds.oldestOpen) || []),
  );
  const aborted = oncePerScrape(() =>
    Array.from(sources.byTopic(), ([topic, replicas]) => ({
      topic,
      counts: replicas.map((each) => each.describe().abortedTransactionCount),
    })),
  );
  metrics.addGauge({
    name: "transactions_open",
    help:
      "Transactions that this broker coordinates and that are open, or have not ended in all " +
      "partitions.",
    read: () => [...sources.active()].length,
  });
  metrics.addGauge({
    name: "transactions_oldest_open_seconds",
    help:
      "Age of the oldest open transaction that this broker coordinates or that blocks a " +
      "partition which it leads.",
    read() {
      const nowMs = sources.clock.wallMs();
      // Partitions count too, since a coordinator without a leader reports nothing.
      const timesMs = [
        ...Array.from(sources.active(), ({ sinceMs }) => sinceMs),
        ...holders().flatMap(({ openedAtMs }) => openedAtMs ?? []),
      ];
      return timesMs.reduce((ageMs, timeMs) => Math.max(ageMs, nowMs - timeMs), 0) / 1_000;
    },
  });
  metrics.addLabelledCounter({
    name: "transactions_decided",
    help:
      "Transactions committed or aborted by their producer, or aborted by their timeout, an " +
      "operator, or a restart of their producer (fenced).",
    labels: ["reason"],
    read: () =>
      Array.from(sources.decidedCounts, ([reason, value]) => ({ labels: { reason }, value })),
  });
  metrics.addGauge({
    name: "transactions_held_partitions",
    help: "Partitions that this broker leads whose readers wait for an open transaction.",
    read: () => holders().length,
  });
  metrics.addGauge({
    name: "transactions_aborted_ranges",
    help:
      "Aborted transactions that this broker's replicas track in memory until their records " +
      "are deleted.",
    read: () =>
      aborted()
        .flatMap(({ counts }) => counts)
        .reduce((sum, count) => sum + count, 0),
  });
  metrics.addLabelledGauge({
    name: "transactions_aborted_ranges_max",
    help:
      "The most aborted transactions that one replica of a topic tracks on this broker, for " +
      "topics that have any. At 1,000,000 a partition refuses transactions.",
    labels: ["topic"],
    read: () =>
      aborted()
        .map(({ topic, counts }) => ({ labels: { topic }, value: Math.max(...counts) }))
        .filter(({ value }) => value > 0),
  });
}
