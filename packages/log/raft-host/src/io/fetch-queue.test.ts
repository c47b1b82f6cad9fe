import { groupNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import type { LogView } from "../ports/log-storage.ts";
import { FetchQueue } from "./log-adapter.ts";

const NO_TIMERS = { after: () => ({ cancel() {} }) };

/** Adds a read that never ends, and notes its group when it begins. */
function addRead(queue: FetchQueue, group: number, begun: number[]): void {
  const view: Partial<LogView> = { fetchFrames: () => new Promise(() => void begun.push(group)) };
  const want = { for: "apply", from: 1, to: 2, maxBytes: 1 } as const;
  const ignore = { onFrames: () => {}, onError: () => {} };
  queue.add({ group: groupNumber(group), view: view as LogView, want, ...ignore });
}

test("the controller's log is read while partitions wait in the queue", () => {
  const queue = new FetchQueue(1, NO_TIMERS);
  const begun: number[] = [];
  for (const group of [1, 2, 0]) addRead(queue, group, begun);
  expect(begun).toEqual([1, 0]);
});

test("a group that is added again gets its own read while that of its predecessor runs", () => {
  const queue = new FetchQueue(4, NO_TIMERS);
  const begun: number[] = [];
  addRead(queue, 1, begun);
  queue.drop(groupNumber(1));
  addRead(queue, 1, begun);
  addRead(queue, 1, begun);
  expect(begun).toEqual([1, 1]);
});
