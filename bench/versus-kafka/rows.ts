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
  "batch-1k": { ...LARGE, reads: ["replay", "group"] },
  "batch-100": { ...SMALL, reads: ["replay", "group"] },
  "send-1k": { ...LARGE, phase: "send" },
  "send-100": { ...SMALL, phase: "send" },
  "enqueue-100": { ...SMALL, phase: "enqueue" },
  "lz4-1k": { ...LARGE, codec: "lz4" },
  "zstd-1k": { ...LARGE, codec: "zstd" },
  "lz4-100": { ...SMALL, phase: "send", codec: "lz4" },
  "zstd-100": { ...SMALL, phase: "send", codec: "zstd" },
  partitions: { ...LARGE, partitionCount: 1_000 },
} satisfies Record<string, Work>;

export type RowName = keyof typeof WORKS | "latency";

export const ROW_NAMES = [...Object.keys(WORKS), "latency"] as readonly RowName[];

/** Names a phase of some work in the tables. */
export function titleOf({ valueBytes, codec, partitionCount }: Work, phase: string): string {
  const parts = [`${phase} ${valueBytes === 1_024 ? "1 KiB" : `${valueBytes} B`}`];
  if (codec !== "none") parts.push(codec);
  if (partitionCount !== PARTITION_COUNT) {
    parts.push(`${partitionCount.toLocaleString("en")} partitions`);
  }
  return parts.join(", ");
}
