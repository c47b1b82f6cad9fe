import { encodeUtf8 } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { readChanges } from "../../core/command-codec.ts";
import { initialQueueChunks } from "../../core/initial-queues.ts";
import { uniqueHashOf } from "../../core/unique/job-key.ts";
import { MAIL, offsetsOf, type QueueHarness } from "../../testing/queue-harness.ts";
import { COLLIDING_KEYS, drain, keyed, openUnique } from "../../testing/unique-queue.ts";

const revive = (queue: QueueHarness) => queue.run(queue.queues.revive(1, { states: ["dead"] }));

async function restart(queue: QueueHarness): Promise<void> {
  queue.queues.restore(queue.queues.save());
  await queue.failOver();
}

describe.for([false, true])("in a unique queue (ordered: %s)", (isOrderedByKey) => {
  const open = () => openUnique({}, { isOrderedByKey });

  it("a job replaces a retrying, a waiting and a delayed one, also of its own batch", async () => {
    const queue = await open();
    await queue.add([...keyed("a", "b"), { key: "c", at: queue.nowMs + 500 }]);
    await queue.settle(await queue.take(1), { action: "retry" });
    await queue.add(keyed("a", "a", "b", "c", "a"));
    expect(await queue.counts()).toEqual({ waiting: 3 });
    expect(await drain(queue)).toEqual([5, 6, 7]);
  });

  it("the empty key is a key, and jobs without one replace nothing", async () => {
    const queue = await open();
    await queue.add([{}, { key: "" }, {}]);
    await queue.add([{}, { key: "" }]);
    expect(await drain(queue)).toEqual([0, 2, 3, 4]);
  });

  it.for([false, true])("keys with one hash stay apart (new leader: %s)", async (isNew) => {
    const [one, other] = COLLIDING_KEYS;
    expect(uniqueHashOf(encodeUtf8(one))).toBe(uniqueHashOf(encodeUtf8(other)));
    const queue = await open();
    await queue.add(keyed(one, other), "gzip");
    if (isNew) await restart(queue);
    await queue.add(keyed(other));
    expect(await drain(queue)).toEqual([0, 2]);
  });

  it.for(["done", "retry", "release", "expire"] as const)(
    "a running job stays beside the newer one, and ends with: %s",
    async (action) => {
      const queue = await open();
      await queue.add(keyed("a"));
      const running = await queue.take();
      await queue.add(keyed("a", "a"));
      await restart(queue);
      expect(await queue.counts()).toEqual({ locked: 1, waiting: 1 });
      const beside = await queue.take();
      expect(offsetsOf(beside)).toEqual(isOrderedByKey ? [] : [2]);
      if (beside) await queue.settle(beside, { action: "done" });
      if (action === "expire") await queue.pass(MAIL.lockMs + 1);
      else await queue.settle(running, { action });
      expect(await drain(queue)).toEqual(isOrderedByKey ? [2] : []);
      expect(await queue.counts()).toEqual({});
    },
  );

  it("a dead job stays, and is revived only while it is the newest of its key", async () => {
    const queue = await open();
    await queue.add(keyed("a", "b"));
    await queue.settle(await queue.take(), { action: "fail" });
    await queue.add(keyed("a"));
    expect(await drain(queue)).toEqual([2]);
    expect(await revive(queue)).toBe(1);
    await queue.add(keyed("b"));
    expect(await drain(queue)).toEqual([3]);
    expect(await queue.counts()).toEqual({ dead: 1 });
  });

  it("an invalid job replaces nothing", async () => {
    const queue = await open();
    await queue.add([{ key: "a" }, { key: "a", at: "soon" }]);
    await queue.add([{ key: "a", priority: "high" }]);
    expect(await revive(queue)).toBe(0);
    expect(await drain(queue)).toEqual([0]);
    expect(await queue.counts()).toEqual({ dead: 2 });
  });

  it("a reset runs only the newest job of each key", async () => {
    const queue = await open();
    for (const key of ["a", "b", "a"]) {
      await queue.add(keyed(key));
      await drain(queue);
    }
    await queue.run(queue.queues.reset(1, 0));
    expect(await drain(queue)).toEqual([1, 2]);
  });

  it("restored jobs can be replaced, and superseded ones do not come back", async () => {
    const queue = await open();
    await queue.add([...keyed("dead", "running"), { key: "later", at: queue.nowMs + 500 }]);
    await queue.settle(await queue.take(1), { action: "fail" });
    await queue.take(1);
    await queue.add(keyed("dead", "running"));
    await queue.run(queue.queues.purge(1, { states: ["waiting"] }));
    const [{ jobs }] = queue.queues.backup.save();
    await queue.add(keyed("later"));
    queue.queues.restore(initialQueueChunks([{ number: 1, isOrderedByKey, jobs }]));
    await queue.failOver();
    expect(await revive(queue)).toBe(0);
    expect(await drain(queue)).toEqual([5]);
    expect(await queue.counts()).toEqual({ dead: 1 });
  });
});

it("a new leader reads a batch of older keys once", async () => {
  const queue = await openUnique();
  await queue.add(keyed("a", "b", "c"));
  await restart(queue);
  const reads = vi.spyOn(queue.context.state, "readBatches");
  for (const key of ["b", "a", "c", "c"]) await queue.add(keyed(key));
  expect(reads.mock.calls.map(([{ fromOffset }]) => fromOffset)).toEqual([3, 1, 4, 5, 6]);
});

it("a scan that fills a command still commits together with its replacements", async () => {
  const queue = await openUnique();
  await queue.add(keyed("0"));
  await queue.add(Array.from({ length: 6_000 }, (_, at) => ({ key: `${at}` })));
  const { payload } = queue.partition.log.frames.findLast(({ kind }) => kind === "command")!;
  expect(readChanges(payload).map(({ type }) => type)).toEqual(["scan", "replace"]);
});

it("keys that do not fit into the cache are read from the log", async () => {
  const queue = await openUnique({ keyCacheBytesMax: 16 });
  const jobs = keyed("first", "second", "third", "longer than the whole cache");
  await queue.add(jobs);
  await queue.add(jobs);
  expect(await drain(queue)).toEqual([4, 5, 6, 7]);
});
