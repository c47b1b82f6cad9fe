import process from "node:process";
import { createInterface } from "node:readline";

export type Codec = "none" | "lz4" | "zstd";

/** JavaLoad.java has the same number. */
export const CALLERS_PER_PROCESS = 16;

/**
 * What a load program is asked to do, as one line of words in this order. It answers with one line,
 * an array of numbers: for `latency` the milliseconds of each record, and otherwise the milliseconds
 * of the step and its number of records.
 */
export interface Step {
  readonly phase:
    | "sendBatch"
    // These have a call for each record.
    | "send"
    | "enqueue"
    // Each of `CALLERS_PER_PROCESS` callers awaits its record's result before it sends the next.
    | "awaitSend"
    // These write a log for later reads, in large batches or with a batch for each record.
    | "fill"
    | "fillSingly"
    // Like `fillSingly`, with two headers for each record.
    | "fillWithHeaders"
    | "replay"
    | "replayJson"
    // These read in a new consumer group, with a loop over batches or a handler for each record.
    | "group"
    | "groupRun"
    | "latency";
  readonly bootstrap: string;
  readonly topic: string;
  readonly valueBytes: number;
  /** Milliseconds for which records are sent; to fill or read a topic, its number of records. */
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
  phases: Partial<Record<Step["phase"], (step: Step) => Promise<number[]>>>,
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
    const run = phases[step.phase];
    if (run === undefined) throw new Error(`this client has no phase "${phase}"`);
    console.log(JSON.stringify(await run(step)));
  }
}
