import { encodeUtf8 } from "@stratalog/base";
import { expect, it } from "vitest";
import { MAIL, offsetsOf } from "../../testing/queue-harness.ts";
import { COLLIDING_KEYS, drain, keyed, openUnique } from "../../testing/unique-queue.ts";

const KEYS = [...COLLIDING_KEYS, "c", "d", "e"];
const KEEP_FIRST = { keepFirst: true };

it.each<[string, (nowMs: number) => number]>([
  ["at the next full period", (nowMs) => (Math.floor(nowMs / 4_000) + 1) * 4_000],
  ["after a delay", (nowMs) => nowMs + 3_000],
  ["at once", (nowMs) => nowMs],
])("every busy key is served if its jobs are due %s", async (_when, dueMsAt) => {
  const queue = await openUnique({}, KEEP_FIRST);
  const runs = KEYS.map(() => 0);
  for (let step = 0; step < 60; step++) {
    await queue.add(KEYS.map((key) => ({ key, at: dueMsAt(queue.nowMs) })));
    await queue.pass(400);
    const taken = await queue.take(1);
    for (const offset of offsetsOf(taken)) runs[offset % KEYS.length]!++;
    if (taken !== undefined) await queue.settle(taken, { action: "done" });
    if (step === 30) await queue.failOver();
  }
  expect(Math.min(...runs)).toBeGreaterThanOrEqual(5);
  const { waiting = 0, delayed = 0 } = await queue.counts();
  expect(waiting + delayed).toBeLessThanOrEqual(KEYS.length);
});

it("a job is dropped only if its key has one that is still to start", async () => {
  const queue = await openUnique({}, KEEP_FIRST);
  await queue.add(keyed("dead", "running", "retrying", "waiting", "waiting"));
  await queue.settle(await queue.take(1), { action: "fail" });
  await queue.take(1);
  await queue.settle(await queue.take(1), { action: "retry", delayMs: 100 });
  await queue.add(keyed("dead", "running", "retrying", "waiting"));
  await queue.pass(100);
  expect(await drain(queue)).toEqual([2, 3, 5, 6]);
});

it("an unscanned record does not take the place of a job", async () => {
  const queue = await openUnique({}, KEEP_FIRST);
  await queue.add(keyed("a"));
  await queue.addIn(0, keyed("b"));
  await queue.add(keyed("a"));
  expect(offsetsOf(await queue.take())).toEqual([0]);
});

it("a key finds its first job and cancels all, also behind an open transaction", async () => {
  const queue = await openUnique({}, KEEP_FIRST);
  const key = encodeUtf8("a");
  const find = () => queue.run(queue.queues.get(1, key, { hasRecord: false }));
  await queue.add(keyed("a"));
  await queue.addIn(0, keyed("b"));
  await queue.add(keyed("a", "a"));
  expect(await find()).toMatchObject({ job: { offset: 0 } });
  expect(await queue.run(queue.queues.cancelJobs(1, key, {}))).toBe("cancelled");
  expect(await find()).toEqual({ type: "none" });
  await queue.add(keyed("a", "a"));
  expect(await find()).toMatchObject({ job: { offset: 4 } });
  await queue.end(0, "committing");
  expect(await drain(queue)).toEqual([1, 4]);
});

it("a cancelled record does not displace the next one of its batch", async () => {
  const queue = await openUnique({}, KEEP_FIRST);
  await queue.addIn(0, keyed("b"));
  await queue.add(keyed("a", "a"));
  await queue.run(queue.queues.cancelJobs(1, 1, {}));
  await queue.end(0, "committing");
  expect(await drain(queue)).toEqual([0, 2]);
});

it("the setting can be turned on while the queue has jobs", async () => {
  const queue = await openUnique();
  await queue.add(keyed("a", "a"));
  await queue.define({ queues: [{ ...MAIL, isUniqueByKey: true, ...KEEP_FIRST }] });
  await queue.add(keyed("a"));
  expect(await drain(queue)).toEqual([1]);
});
