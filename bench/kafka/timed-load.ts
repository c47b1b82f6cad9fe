import { windowCountOf } from "../canonical/produce-load.ts";
import type { Step } from "./step.ts";

/**
 * Sends records for the time of a step, as fast as their results come, and waits for the last one.
 * `send` gets the number of the first of `callCount` records, and reports their results. A failed call
 * ends the process. Resolves with the step's answer.
 */
export async function timedLoad(
  { valueBytes, amount: durationMs }: Step,
  callCount: number,
  send: (first: number, placed: (count: number) => void) => void,
): Promise<number[]> {
  const windowCount = windowCountOf(valueBytes);
  let [sentCount, placedCount, awaitedCount] = [0, 0, 0];
  let progress = Promise.withResolvers<void>();
  const placed = (count: number): void => {
    placedCount += count;
    if (placedCount >= awaitedCount) progress.resolve();
  };
  const untilPlaced = async (count: number): Promise<void> => {
    if (placedCount >= count) return;
    awaitedCount = count;
    progress = Promise.withResolvers<void>();
    await progress.promise;
  };
  const startMs = performance.now();
  do {
    send(sentCount, placed);
    sentCount += callCount;
    await untilPlaced(sentCount + callCount - windowCount);
  } while (performance.now() - startMs < durationMs);
  await untilPlaced(sentCount);
  return [performance.now() - startMs, sentCount];
}

/** Times the reading of a topic from its first record on, which leaves out the joining of a group. */
export function timedRead(recordCount: number) {
  const done = Promise.withResolvers<number[]>();
  let [readCount, startMs] = [0, 0];
  return {
    answer: done.promise,
    onRecord: (): void => {
      if (readCount === 0) startMs = performance.now();
      if (++readCount === recordCount) done.resolve([performance.now() - startMs, recordCount]);
    },
  };
}
