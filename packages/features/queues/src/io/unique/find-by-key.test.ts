import { CodedError, encodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import type { TakenJobs } from "../../ports/partition-queues.ts";
import { jobBatch, offsetsOf, type QueueHarness } from "../../testing/queue-harness.ts";
import { COLLIDING_KEYS, drain, keyed, openUnique } from "../../testing/unique-queue.ts";

const KEYS = [...COLLIDING_KEYS, "", "a", "b"];

async function find(queue: QueueHarness, key: string): Promise<number | undefined> {
  const found = await queue.run(queue.queues.get(1, encodeUtf8(key), { hasRecord: false }));
  return "job" in found ? found.job.offset : undefined;
}

const cancel = (queue: QueueHarness, key: string) =>
  queue.run(queue.queues.cancelJobs(1, encodeUtf8(key), {}));

it("a key finds and cancels its job behind an open transaction", async () => {
  const queue = await openUnique();
  await queue.add(keyed("a"));
  await queue.addIn(0, keyed("b"));
  await queue.add(keyed("a", "a"), "gzip");
  expect([await find(queue, "a"), await find(queue, "b")]).toEqual([3, undefined]);
  expect(await cancel(queue, "a")).toBe("cancelled");
  expect(await find(queue, "a")).toBeUndefined();
  await queue.end(0, "committing");
  expect(await drain(queue)).toEqual([1]);
});

it("a key finds its dead job until it gets a newer one", async () => {
  const queue = await openUnique();
  await queue.add(keyed("a"));
  await queue.settle(await queue.take(), { action: "fail" });
  expect(await find(queue, "a")).toBe(0);
  await queue.add(keyed("a"));
  await drain(queue);
  expect(await find(queue, "a")).toBeUndefined();
});

it.for(["cancelled", "deleted"])("an unreadable older key blocks until it is %s", async (end) => {
  const queue = await openUnique({}, { holdsRecords: false });
  const { log, replica } = queue.partition;
  await queue.add([{ key: "a", at: queue.nowMs + 60_000 }]);
  await queue.failOver();
  vi.spyOn(queue.context.state, "readBatches").mockImplementation((range) => {
    if (range.fromOffset === 0) throw new CodedError("STORAGE_DAMAGED", "no object");
    return log.readBatches(range);
  });
  await queue.run(replica.produce({ batch: jobBatch(keyed("a")), acks: "all", timeoutMs: 1_000 }));
  await queue.pass(1_000);
  expect(await queue.take()).toBeUndefined();
  if (end === "cancelled") await queue.run(queue.queues.cancel(1, 0));
  else log.setLogStart(1);
  await queue.pass(1_000);
  expect(await drain(queue)).toEqual([1]);
});

const aStep = fc.record({
  action: fc.constantFrom("add", "add", "take", "take", "done", "release", "cancel", "elect"),
  keys: fc.array(fc.constantFrom(...KEYS), { minLength: 1, maxLength: 4 }),
});

it.for([2, 1_000])("with %i entries, a queue is a map from key to job", async (entriesMax) => {
  const steps = fc.array(aStep, { minLength: 20, maxLength: 40 });
  const holds = fc.property(steps, fc.boolean(), async (history, isOrderedByKey) => {
    const queue = await openUnique({ entriesMax, keyCacheBytesMax: 24 }, { isOrderedByKey });
    const added: string[] = [];
    const waiting = new Map<string, number>();
    const running: TakenJobs[] = [];
    for (const { action, keys } of history) {
      if (action === "add") {
        await queue.add(keyed(...keys));
        for (const key of keys) waiting.set(key, added.push(key) - 1);
      } else if (action === "take") {
        const taken = await queue.take(keys.length);
        if (taken) running.push(taken);
        expect([...waiting.values()]).toEqual(expect.arrayContaining(offsetsOf(taken)));
        for (const offset of offsetsOf(taken)) waiting.delete(added[offset]);
      } else if (action === "cancel") {
        const held = running.flatMap(offsetsOf).findLast((offset) => added[offset] === keys[0]);
        expect(await find(queue, keys[0])).toBe(waiting.get(keys[0]) ?? held);
        await cancel(queue, keys[0]);
        waiting.delete(keys[0]);
      } else if (action === "elect") {
        await queue.failOver();
      } else if (running.length > 0) {
        const taken = running.shift();
        await queue.settle(taken, { action });
        for (const offset of action === "release" ? offsetsOf(taken) : []) {
          if (added.lastIndexOf(added[offset]) === offset) waiting.set(added[offset], offset);
        }
      }
    }
    for (const taken of running) await queue.settle(taken, { action: "done" });
    expect(new Set(await drain(queue))).toEqual(new Set(waiting.values()));
  });
  await fc.assert(holds, { numRuns: 20 });
});
