import { StoreFailure } from "@stratalog/object-store";
import { describe, expect, test } from "vitest";
import { ArchiveHarness } from "../testing/archive-harness.ts";

/** A partition with objects of four records each. */
async function archived(count, options = {}) {
  const harness = await ArchiveHarness.open(options);
  harness.append(count);
  await harness.run(4);
  return harness;
}

/** All steps of a check together. */
async function verified(harness, isDeep = false) {
  const steps = [];
  do {
    const fromOffset = steps.at(-1)?.nextOffset ?? 0;
    steps.push(await harness.awaited(harness.part.verify({ fromOffset, isDeep })));
  } while (steps.at(-1).nextOffset < steps[0].endOffset && steps.at(-1).trouble === undefined);
  return {
    stepCount: steps.length,
    objectCount: steps.reduce((sum, step) => sum + step.objectCount, 0),
    faults: steps.flatMap(({ faults }) => faults),
    trouble: steps.at(-1).trouble,
  };
}

function flipLastByte({ objects }, name) {
  const bytes = objects.objects.get(name);
  bytes[bytes.length - 1] ^= 1;
}

describe("a check", () => {
  test("names each run of missing objects, the last too, until its records are deleted", async () => {
    const harness = await archived(24);
    expect(await verified(harness, true)).toMatchObject({ objectCount: 6, faults: [] });
    const names = harness.listed().map(({ name }) => name);
    for (const at of [1, 2, 5]) await harness.objects.delete(names[at]);
    const { faults, objectCount } = await verified(harness);
    expect(objectCount).toBe(3);
    expect(faults).toMatchObject([
      { isMissing: true, fromOffset: 4, endOffset: 12 },
      { isMissing: true, fromOffset: 20, endOffset: 24 },
    ]);
    expect(names[5].startsWith(faults[1].object)).toBe(true);
    expect(harness.status.trouble).toContain("offsets 20 to 23");
    await harness.awaited(harness.partition.replica.deleteRecords({ before: 24, timeoutMs: 9e3 }));
    expect(harness.status.trouble).toBeUndefined();
    expect((await verified(harness)).faults).toEqual([]);
  });

  test("finds damage only when it is deep, and forgets it only then", async () => {
    const harness = await archived(12);
    const { name } = harness.listed()[1];
    flipLastByte(harness, name);
    const fault = { object: name, isMissing: false, fromOffset: 4, endOffset: 8 };
    expect((await verified(harness, true)).faults).toMatchObject([fault]);
    expect((await verified(harness)).faults).toEqual([]);
    expect(harness.status.trouble).toContain(name);
    flipLastByte(harness, name);
    expect((await verified(harness, true)).faults).toEqual([]);
    expect(harness.status.trouble).toBeUndefined();
  });

  test("finds a damaged and a missing mark", async () => {
    const harness = await archived(4);
    const mark = harness.objects.names().find((name) => name.includes("/mark-"));
    flipLastByte(harness, mark);
    expect((await verified(harness)).faults).toMatchObject([{ isMark: true, isMissing: false }]);
    await harness.objects.delete(mark);
    expect((await verified(harness)).faults).toMatchObject([{ isMark: true, isMissing: true }]);
  });

  test("looks into the base of a compacted log", async () => {
    const harness = await archived(24, { settings: { keepsLocalCopy: true, isCompacted: true } });
    const { frames } = harness.partition.log;
    for (const [at, frame] of frames.entries()) {
      if (frame.baseOffset < 21) frames[at] = { ...frame, span: 0, byteLength: 0 };
    }
    await harness.run(4);
    expect(await verified(harness, true)).toMatchObject({ objectCount: 1, faults: [] });
    await harness.objects.delete(harness.objects.names().find((name) => name.includes("/whole/")));
    expect((await verified(harness)).faults).toMatchObject([{ fromOffset: 0, endOffset: 24 }]);
  });

  test("blames no object for a store that is down or is the wrong one", async () => {
    const harness = await archived(8);
    harness.store.set("down");
    expect(await verified(harness)).toMatchObject({ faults: [], trouble: expect.any(String) });
    harness.store.heal();
    harness.objects.objects.clear();
    const trouble = expect.stringContaining("the same bucket");
    expect(await verified(harness)).toMatchObject({ faults: [], trouble });
  });

  test("fails at an object in cold storage, unless the store has restored it", async () => {
    const harness = await archived(12);
    const { name } = harness.listed()[1];
    const list = harness.objects.list.bind(harness.objects);
    harness.objects.list = async (...request) =>
      (await list(...request)).map((one) => (one.name === name ? { ...one, isCold: true } : one));
    expect(await verified(harness)).toMatchObject({ objectCount: 3, trouble: undefined });
    const get = harness.objects.get.bind(harness.objects);
    harness.objects.get = (wanted, range) =>
      wanted === name ? Promise.reject(new StoreFailure("other", "frozen")) : get(wanted, range);
    const trouble = expect.stringContaining(`${name} is in cold storage`);
    for (const isDeep of [false, true])
      expect(await verified(harness, isDeep)).toMatchObject({ faults: [], trouble });
  });

  test("does not report what is deleted while it runs", async () => {
    const harness = await archived(12);
    const list = harness.objects.list.bind(harness.objects);
    harness.objects.list = async (prefix, options) => {
      if (prefix.endsWith("/")) {
        harness.objects.list = list;
        await harness.objects.delete(harness.listed()[0].name);
        await harness.partition.replica.deleteRecords({ before: 4, timeoutMs: 9e3 });
      }
      return await list(prefix, options);
    };
    expect(await verified(harness)).toMatchObject({ objectCount: 2, faults: [] });
  });

  test("ends a deep step after a second, and goes on in the next", async () => {
    const harness = await archived(12);
    const get = harness.objects.get.bind(harness.objects);
    harness.objects.get = (...request) => {
      harness.time.advance(1_000);
      return get(...request);
    };
    expect(await verified(harness, true)).toMatchObject({ stepCount: 3, objectCount: 3 });
  });
});

test("an upload is overdue a minute after its interval, unless it is paused", async () => {
  const harness = await ArchiveHarness.open();
  harness.store.set("down");
  harness.append(1);
  await harness.run(2);
  await harness.time.advanceAsync(60_000);
  expect(harness.status.isOverdue).toBe(false);
  await harness.time.advanceAsync(10_000);
  expect(harness.status.isOverdue).toBe(true);
  harness.update({ isPaused: true });
  expect(harness.status).toMatchObject({ isOverdue: false, isPaused: true });
});

test("a store that hangs is slow before its request has failed", async () => {
  const harness = await ArchiveHarness.open();
  harness.store.set("hang");
  await harness.run(17);
  expect(harness.bucket.trouble).toBeUndefined();
  expect(harness.bucket.answerMs).toBeGreaterThan(2_000);
});
