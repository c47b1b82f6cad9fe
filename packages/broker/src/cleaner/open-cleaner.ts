import { shape } from "@stratalog/base";
import { Cleaner, type CompactionStatus } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import { LoadWatch } from "../copy/load-watch.ts";
import type { JoinedParts } from "../lifecycle/broker-parts.ts";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import { CleanerPace } from "./cleaner-pace.ts";

const ASK_TIMEOUT_MS = 5_000;
const count = shape.integer(0);

/** Asks how far a broker has compacted its replicas of some groups. */
const REPORTS = declareCall({
  method: "cleaner.reports",
  callers: "members",
  request: jsonBody(shape.list(count)),
  answer: jsonBody(
    shape.list(
      shape.object({ group: count, replica: count, cleanOffset: count, placed: shape.list(count) }),
    ),
  ),
});

/** Sets up compaction with its budget, its call and its metrics. */
export function openCleaner(parts: JoinedParts): Cleaner {
  const { environment, config, storage, peers, metrics, stops } = parts;
  const { calls } = peers.hub;
  const { view } = parts.controller.node;
  const time = environment.steadyTime;
  const stopping = new AbortController();
  const watch = new LoadWatch(time, () => storage.logs.stats());
  const sieve = environment.openSieve(environment.fileSystem, config.cleaner.keyBytes);
  const { signal } = stopping;
  const pace = new CleanerPace({ ...config.cleaner, time, signal, load: () => watch.load() });
  const cleaner = new Cleaner({
    sieve,
    pace,
    time,
    logger: environment.logger.child({ part: "cleaner" }),
    backoffMs: config.cleaner.backoffMs,
    hasCurrentPolicies: () =>
      view.image.brokers.get(parts.brokerId)?.incarnation === peers.incarnation,
    ask: (broker, groups) => REPORTS.ask(calls, broker, groups, { timeoutMs: ASK_TIMEOUT_MS }),
  });
  REPORTS.serve(calls, (groups) => cleaner.reports(groups));
  stops.add("cleaner", async () => {
    const stopped = cleaner.stop();
    stopping.abort();
    await stopped;
    watch.stop();
    await sieve.stop?.();
  });
  addMetrics(metrics, cleaner, pace);
  return cleaner;
}

function addMetrics(metrics: BrokerMetrics, cleaner: Cleaner, pace: CleanerPace): void {
  const sum = (of: (status: CompactionStatus) => number): number =>
    [...cleaner.replicas.values()].reduce((total, { log }) => total + of(log.status()), 0);
  metrics.addGauge({
    name: "compaction_backlog_bytes",
    help: "Bytes of compacted topics here that no pass has covered, with the active segments.",
    read: () => sum(({ dirtyBytes }) => dirtyBytes),
  });
  metrics.addGauge({
    name: "compaction_failing_logs",
    help: "Logs here whose compaction has failed at least twice in a row.",
    read: () => cleaner.failingCount,
  });
  metrics.addGauge({
    name: "compaction_progress_ratio",
    help: "Share of its segments that the running round of compaction has read; 0 between rounds.",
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
    help: "Time that compaction waited for its budget.",
    read: () => pace.throttledMs / 1_000,
  });
}
