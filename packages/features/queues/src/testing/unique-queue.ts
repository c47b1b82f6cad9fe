import type { QueueDefinition } from "../core/queue-definition.ts";
import type { QueueLimits } from "../core/queue-limits.ts";
import { offsetsOf, QueueHarness, type TestJob } from "./queue-harness.ts";

/** Two keys with the same hash. */
export const COLLIDING_KEYS = ["costarring", "liquid"] as const;

export function openUnique(limits?: Partial<QueueLimits>, queue?: Partial<QueueDefinition>) {
  return QueueHarness.open({ ...queue, isUniqueByKey: true }, limits);
}

export function keyed(...keys: readonly string[]): TestJob[] {
  return keys.map((key) => ({ key }));
}

/** Completes jobs until none is waiting, and returns their offsets. */
export async function drain(queue: QueueHarness): Promise<number[]> {
  const offsets: number[] = [];
  for (let left = 100; "waiting" in (await queue.counts()); left--) {
    if (left === 0) throw new Error("the queue does not hand out its waiting jobs");
    const taken = await queue.take();
    offsets.push(...offsetsOf(taken));
    if (taken !== undefined) await queue.settle(taken, { action: "done" });
  }
  return offsets;
}
