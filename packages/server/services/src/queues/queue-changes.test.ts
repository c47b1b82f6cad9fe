import { expect, it } from "vitest";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import { showsChanges } from "./queue-changes.ts";

const rate = { max: 1, perMs: 1_000 };

it("a broker sees when a limit has been set or removed", async () => {
  const { queue } = await scriptedQueue(1);
  const queues = [queue, { ...queue, rate: { ...rate }, maxRunning: 2 }];
  expect(queues.map((each) => showsChanges(each, { rate }))).toEqual([false, true]);
  const removal = { rate: { max: 0, perMs: 0 }, maxRunning: 0 };
  expect(queues.map((each) => showsChanges(each, removal))).toEqual([true, false]);
});
