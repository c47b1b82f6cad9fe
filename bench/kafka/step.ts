import process from "node:process";
import { createInterface } from "node:readline";

export type Codec = "none" | "lz4" | "zstd";

/**
 * What a load program is asked to do, as one line of words in this order. It answers with one line,
 * an array of numbers: for `latency` the milliseconds of each record, and otherwise the milliseconds
 * of the step and its number of records.
 */
export interface Step {
  /** "send" and "enqueue" have a call for each record. "group" reads in a new consumer group. */
  readonly phase: "sendBatch" | "send" | "enqueue" | "replay" | "group" | "latency";
  readonly bootstrap: string;
  readonly topic: string;
  readonly valueBytes: number;
  /** Milliseconds for which records are sent; for the reading phases, the records in the topic. */
  readonly amount: number;
  readonly codec: Codec;
  readonly partitionCount: number;
  /** The largest batch of Kafka's clients. The SDK runs with its defaults. */
  readonly batchBytes: number;
}

export function wordsOf(step: Step): readonly (string | number)[] {
  const { phase, bootstrap, topic, valueBytes, amount, codec, partitionCount, batchBytes } = step;
  return [phase, bootstrap, topic, valueBytes, amount, codec, partitionCount, batchBytes];
}

/** The loop of a load program. Resolves at the end of its input. */
export async function serveSteps(
  phases: Record<Step["phase"], (step: Step) => Promise<number[]>>,
): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    const [phase, bootstrap = "", topic = "", valueBytes, amount, codec, partitions, batchBytes] =
      line.split(" ");
    const step: Step = {
      phase: phase as Step["phase"],
      bootstrap,
      topic,
      valueBytes: Number(valueBytes),
      amount: Number(amount),
      codec: codec as Codec,
      partitionCount: Number(partitions),
      batchBytes: Number(batchBytes),
    };
    console.log(JSON.stringify(await phases[step.phase](step)));
  }
}
