import type { LogStore } from "@stratalog/log-store";
import type { CompactionStatus } from "@stratalog/partition";
import { type ErasedArchives, type RunningCleaner, startCleaner } from "@stratalog/replicas";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/** Starts compaction, erasure and compression, with their metrics. */
export function openCleaner(
  deps: JoinedDependencies,
  archives: () => ErasedArchives,
): RunningCleaner {
  const { environment, config, peers, metrics, stops } = deps;
  const { view } = deps.controller.node;
  const { filter, logs, directory } = deps.storage;
  const running = startCleaner(localBrokerOf(deps), {
    filter,
    keyValue: directory.keyValue,
    archives,
    backoffMs: config.cleaner.backoffMs,
    budget: config.cleaner,
    erasing: {
      time: { clock: environment.clock, timers: environment.timers },
      backoffMs: environment.erasureBackoffMs ?? config.cleaner.backoffMs,
    },
    hasCurrentPolicies: () =>
      view.image.brokers.get(deps.brokerId)?.incarnation === peers.incarnation,
    logger: environment.logger.child({ part: "cleaner" }),
  });
  stops.add("cleaner", () => running.stop());
  addMetrics(metrics, running);
  addCompressionMetrics(metrics, logs.compressor);
  return running;
}

function addMetrics(metrics: BrokerMetrics, running: RunningCleaner): void {
  const { cleaner } = running;
  const sum = (of: (status: CompactionStatus) => number): number =>
    [...cleaner.replicas.values()].reduce((total, { log }) => total + of(log.status()), 0);
  metrics.addGauge({
    name: "compaction_backlog_bytes",
    help:
      "Bytes of compacted topics on this broker that are not compacted yet, including active " +
      "segments.",
    read: () => sum(({ dirtyBytes }) => dirtyBytes),
  });
  metrics.addGauge({
    name: "compaction_failing_logs",
    help: "Logs on this broker whose compaction has failed at least twice in a row.",
    read: () => cleaner.failingCount,
  });
  metrics.addGauge({
    name: "compaction_stalled_logs",
    help: "Logs on this broker whose compaction is long overdue and does not advance.",
    read: () => running.stalls.stalledCount,
  });
  metrics.addGauge({
    name: "compaction_progress_ratio",
    help: "Fraction of its segments that the running round of compaction has read; 0 between rounds.",
    read: () => sum(({ progress }) => progress ?? 0),
  });
  metrics.addCounter({
    name: "compaction_removed_bytes",
    help: "Bytes that compaction has removed.",
    read: () => cleaner.counts.removedBytes,
  });
  metrics.addCounter({
    name: "compaction_rounds",
    help: "Completed rounds of compaction. A pass takes several when its keys exceed the buffer.",
    read: () => cleaner.counts.rounds,
  });
  metrics.addCounter({
    name: "compaction_failures",
    help: "Rounds of compaction that failed, for example on a full disk. The log says why.",
    read: () => cleaner.counts.failures,
  });
  metrics.addCounter({
    name: "compaction_throttled_seconds",
    help: "Time that compaction has spent throttled.",
    read: () => running.throttledMs() / 1_000,
  });
}

function addCompressionMetrics(metrics: BrokerMetrics, { counts }: LogStore["compressor"]): void {
  metrics.addCounter({
    name: "compression_input_bytes",
    help: "Plain bytes of the closed segments that this broker has compressed.",
    read: () => counts.plainBytes,
  });
  metrics.addCounter({
    name: "compression_output_bytes",
    help: "Bytes that those segments take after compression.",
    read: () => counts.storedBytes,
  });
  metrics.addCounter({
    name: "compression_failures",
    help: "Attempts to compress a segment that failed, for example on a full disk. The log says why.",
    read: () => counts.failures,
  });
}
