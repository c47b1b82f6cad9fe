import type { LogStore } from "@stratalog/log-store";
import type { RaftHost } from "@stratalog/raft-host";
import type { LeaderTable, ReplicaRegistry } from "@stratalog/replicas";
import { type BrokerMetrics, oncePerScrape } from "../telemetry/broker-metrics.ts";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";

/** Adds metrics that components count themselves; they are read on each scrape. */
export function addBrokerGauges(
  metrics: BrokerMetrics,
  deps: {
    readonly logs: LogStore;
    readonly raftHost: RaftHost;
    readonly replicas: ReplicaRegistry;
    readonly leaders: LeaderTable;
    readonly census: () => ReplicaCensus;
  },
): void {
  const { logs, raftHost, replicas, leaders, census } = deps;
  const raft = oncePerScrape(() => raftHost.stats());
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.addGauge({ name, help, read });
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.addCounter({ name, help, read });
  gauge("raft_groups", "Raft groups on this broker.", () => raft().groupCount);
  gauge("raft_leaders", "Raft groups that this broker leads.", () => raft().leaderCount);
  counter("raft_leader_changes", "Leader changes of the Raft groups on this broker.", () => {
    return leaders.changeCount;
  });
  counter("raft_campaigns", "Elections started by a replica on this broker.", () => {
    return raft().campaignCount;
  });
  counter("raft_elected", "Elections won by a replica on this broker.", () => {
    return raft().electedCount;
  });
  gauge("raft_uncommitted_bytes", "Bytes proposed and not yet applied.", () => {
    return raft().uncommittedBytes;
  });
  counter(
    "raft_stalls",
    "Times that the event loop was blocked for a third of an election timeout.",
    () => {
      return raft().stallCount;
    },
  );
  counter("wal_syncs", "Number of fsyncs of the write-ahead log.", () => logs.stats().walSyncs);
  counter("wal_bytes", "Bytes written to the write-ahead log.", () => logs.stats().walBytes);
  counter("wal_bypassed_bytes", "Bytes of records that bypassed the write-ahead log.", () => {
    return logs.stats().walBypassedBytes;
  });
  counter("wal_sync_seconds", "Time spent in fsyncs of the write-ahead log.", () => {
    return logs.stats().sumSyncMs / 1_000;
  });
  gauge("wal_sync_last_seconds", "Duration of the last fsync of the write-ahead log.", () => {
    return logs.stats().lastSyncMs / 1_000;
  });
  gauge("wal_sync_max_seconds", "Longest fsync of the write-ahead log so far.", () => {
    return logs.stats().maxSyncMs / 1_000;
  });
  gauge(
    "tail_cache_bytes",
    "Bytes of memory that the cache of recent records takes.",
    () => logs.stats().tailCacheBytes,
  );
  gauge("pinned_bytes", "Bytes of records in memory and not yet in a segment.", () => {
    return logs.stats().pinnedBytes;
  });
  gauge("damaged_replicas", "Replicas that stay closed because their files are damaged.", () => {
    return replicas.damaged.size;
  });
  const logEnds = (): number => census().logEndSum;
  const highWatermarks = (): number => census().highWatermarkSum;
  const ofReplicas = "of all partition replicas on this broker.";
  gauge("replicas_log_end_offset", `Sum of the log end offsets ${ofReplicas}`, logEnds);
  gauge("replicas_high_watermark", `Sum of the high watermarks ${ofReplicas}`, highWatermarks);
  // Earlier names, kept for existing dashboards. They were replaced because OpenMetrics reserves
  // the suffix "_sum" for histograms and summaries.
  gauge("log_end_offset_sum", "The same as stratalog_replicas_log_end_offset.", logEnds);
  gauge("high_watermark_sum", "The same as stratalog_replicas_high_watermark.", highWatermarks);
}
