import type { Stratalog } from "@stratalog/client";
import { machineClock } from "@stratalog/base";
import type { FormatOptions } from "../shared/client-command.ts";

/** The topic of a measurement. */
export interface BenchTopic {
  /** An existing topic, which is kept. Default: a new one, which is deleted afterwards. */
  readonly topic?: string;
  readonly partitions: number;
}

/** Options for the topic of a measurement. */
export interface BenchTopicOptions extends FormatOptions {
  readonly topic?: string;
  readonly partitions: number;
  readonly size: number;
}

/** Runs a measurement on its topic; a new topic is always deleted afterwards. */
export async function withBenchTopic<T>(
  client: Stratalog,
  { topic, partitions, signal }: BenchTopic & { readonly signal: AbortSignal },
  measure: (topic: string) => Promise<T>,
): Promise<T> {
  if (topic !== undefined) return measure(topic);
  const name = `strata-bench-${Math.round(machineClock.wallMs()).toString(36)}-${process.pid}`;
  // Ctrl-C may end the wait for the cluster, but not the creation, which could leave the topic
  // behind.
  await client.admin().describeCluster({ signal });
  await client.admin().createTopic({ name, partitions });
  try {
    return await measure(name);
  } finally {
    await client.admin().deleteTopic(name, { now: true });
  }
}

/** A value that compresses little, the same in every run. */
export function benchValue(sizeBytes: number): Uint8Array {
  return new Uint8Array(sizeBytes).map((_, position) => (position * 31 + (position >> 8)) & 0xff);
}
