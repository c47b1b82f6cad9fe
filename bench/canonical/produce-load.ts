import type { Stratalog } from "@stratalog/client";
import { recordPool } from "./records.ts";

/** Records whose results are not there yet, in bytes and in number. */
const WINDOW_BYTES = 24 * 1024 * 1024;
const WINDOW_COUNT = 90_000;
/** Records of one call: what a program has at hand when it reads a file or a table. */
export const CALL_COUNT = 500;

/** How many records of a size may be without their result. */
export function windowCountOf(valueBytes: number): number {
  return Math.min(WINDOW_COUNT, Math.ceil(WINDOW_BYTES / valueBytes));
}

/** What to send. */
export interface ProduceLoad {
  readonly topic: string;
  readonly valueBytes: number;
  readonly totalBytes: number;
  /** Sends each call to the next of so many partitions. By default the keys choose. */
  readonly partitionsInTurn?: number;
}

/**
 * Sends keyed records as fast as the cluster takes them, and resolves once each has its place: a
 * partition and an offset. Gives their number; rejects with the first failure.
 */
export async function produceLoad(client: Stratalog, load: ProduceLoad): Promise<number> {
  const { topic, valueBytes, totalBytes, partitionsInTurn } = load;
  const { keys, values } = recordPool(valueBytes);
  const recordCount = Math.ceil(totalBytes / valueBytes);
  const windowCount = windowCountOf(valueBytes);
  await using producer = client.producer();
  let sentCount = 0;
  let placedCount = 0;
  let failure: unknown;
  let wake = (): void => {};
  const oneMoreCall = (): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve;
    });
  while (sentCount < recordCount) {
    const records = [];
    const partition = partitionsInTurn && (sentCount / CALL_COUNT) % partitionsInTurn;
    while (records.length < CALL_COUNT && sentCount < recordCount) {
      const key = keys[sentCount % keys.length] ?? "";
      const value = values[sentCount % values.length] ?? new Uint8Array(0);
      sentCount++;
      records.push(partition === undefined ? { key, value } : { key, value, partition });
    }
    producer.sendBatch({ topic, records }).then(
      (results) => {
        placedCount += results.length;
        wake();
      },
      (error: unknown) => {
        failure ??= error;
        wake();
      },
    );
    while (sentCount - placedCount >= windowCount && failure === undefined) await oneMoreCall();
    if (failure !== undefined) throw failure;
  }
  while (placedCount < recordCount && failure === undefined) await oneMoreCall();
  if (failure !== undefined) throw failure;
  return placedCount;
}
