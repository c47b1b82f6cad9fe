import { groupNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import type { LogView } from "../ports/log-storage.ts";
import { FetchQueue } from "./log-adapter.ts";

test("the controller's log is read while partitions wait for their turn", () => {
  const queue = new FetchQueue(1);
  const begun: number[] = [];
  for (const group of [1, 2, 0].map(groupNumber)) {
    const view: Partial<LogView> = { fetchFrames: () => new Promise(() => void begun.push(group)) };
    const want = { for: "apply", from: 1, to: 2, maxBytes: 1 } as const;
    queue.add({ group, view: view as LogView, want, onFrames: () => {}, onError: () => {} });
  }
  expect(begun).toEqual([1, 0]);
});
