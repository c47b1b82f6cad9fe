import { PARTITION_COUNT } from "../kafka/target.ts";
import type { Work } from "../kafka/workload.ts";

const LARGE: Work = {
  phase: "sendBatch",
  valueBytes: 1_024,
  codec: "none",
  partitionCount: PARTITION_COUNT,
  reads: [],
};
const SMALL: Work = { ...LARGE, valueBytes: 100 };

/** The work on one topic, by its name on the command line. */
export const WORKS = {
  "batch-1k": { ...LARGE, reads: ["replay", "group", "groupRun"] },
  "batch-100": { ...SMALL, reads: ["replay", "group", "groupRun"] },
  "send-1k": { ...LARGE, phase: "send" },
  "send-100": { ...SMALL, phase: "send" },
  "enqueue-100": { ...SMALL, phase: "enqueue" },
  "lz4-1k": { ...LARGE, codec: "lz4" },
  "zstd-1k": { ...LARGE, codec: "zstd" },
  "lz4-100": { ...SMALL, phase: "send", codec: "lz4" },
  "zstd-100": { ...SMALL, phase: "send", codec: "zstd" },
  partitions: { ...LARGE, partitionCount: 1_000 },
} satisfies Record<string, Work>;

/** A log that is written once, and then read in every run. */
export interface Log {
  readonly name: string;
  readonly phase: "fill" | "fillSingly" | "fillWithHeaders";
  readonly valueBytes: number;
  readonly recordCount: number;
}

/** An application writes one event for each request, so each event is a batch of its own. */
const REAL_LOG: Log = {
  name: "real log",
  phase: "fillSingly",
  valueBytes: 200,
  recordCount: 600_000,
};
const HEADERS_LOG: Log = { ...REAL_LOG, name: "real log with headers", phase: "fillWithHeaders" };
const BULK_LOG: Log = {
  name: "bulk log of 1 KiB",
  phase: "fill",
  valueBytes: 1_024,
  recordCount: 300_000,
};

/** How a log is read, by a process that keeps `heapMiB` of objects alive. */
export interface Read {
  readonly log: Log;
  readonly phase: "replay" | "replayJson";
  readonly heapMiB: number;
}

const BYTES = { phase: "replay", heapMiB: 0 } as const;

/** The reads by their names on the command line. */
export const READS = {
  "real-bytes": { ...BYTES, log: REAL_LOG },
  "real-json": { ...BYTES, log: REAL_LOG, phase: "replayJson" },
  "real-headers": { ...BYTES, log: HEADERS_LOG },
  "real-heap": { ...BYTES, log: REAL_LOG, heapMiB: 200 },
  "bulk-bytes": { ...BYTES, log: BULK_LOG },
  "bulk-heap": { ...BYTES, log: BULK_LOG, heapMiB: 200 },
} satisfies Record<string, Read>;

/** The row `callers`. */
export const CALLERS = { processCount: 4, valueBytes: REAL_LOG.valueBytes };

export type RowName = keyof typeof WORKS | keyof typeof READS | "callers" | "latency";

/** The rows that each of Kafka's libraries for Node can run too. */
export const LIBRARY_ROWS = [...Object.keys(WORKS), "latency"] as readonly RowName[];

export const ROW_NAMES = [...LIBRARY_ROWS, ...Object.keys(READS), "callers"] as readonly RowName[];

export function isRead(row: RowName): row is keyof typeof READS {
  return row in READS;
}

/** Names a read in the tables. */
export function readTitleOf({ log, phase, heapMiB }: Read): string {
  const heap = heapMiB === 0 ? "" : `, ${heapMiB} MiB of live objects`;
  return `${log.name} as ${phase === "replay" ? "bytes" : "JSON"}${heap}`;
}

const PHASE_TITLES: Record<string, string> = { group: "group batches", groupRun: "group run" };

/** Names a phase of some work in the tables. */
export function titleOf({ valueBytes, codec, partitionCount }: Work, phase: string): string {
  const size = valueBytes === 1_024 ? "1 KiB" : `${valueBytes} B`;
  const parts = [`${PHASE_TITLES[phase] ?? phase} ${size}`];
  if (codec !== "none") parts.push(codec);
  if (partitionCount !== PARTITION_COUNT) {
    parts.push(`${partitionCount.toLocaleString("en")} partitions`);
  }
  return parts.join(", ");
}
