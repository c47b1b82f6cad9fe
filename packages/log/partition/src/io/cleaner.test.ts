import { setImmediate as nextTurn } from "node:timers/promises";
import { silentLogger, Semaphore } from "@stratalog/base";
import { compactionFilterOn } from "@stratalog/log-store";
import { EAGER_POLICY, StoreFixture } from "@stratalog/log-store/testing";
import { expect, test } from "vitest";
import { Cleaner } from "./cleaner.ts";

const replica = {
  stableOffset: 4,
  compactableOffset: Infinity,
  producerOffsets: () => [],
  isAborted: () => false,
  abortedRanges: () => [],
  saveSnapshot: () => Promise.resolve(true),
};

test.each([
  ["compacts by a current policy", true, 0, 1],
  ["does not by one from before its start", false, 0, 0],
  ["ends a round when the policy keeps more", true, 1, 0],
])("a cleaner %s", async (_, isCurrent, laterLagMs, rounds) => {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  await fixture.appendData(group, 2);
  await fixture.store.checkpoint();
  const cleaned = { self: 1, placed: () => [1], log: fixture.store.openCleaner(group), replica };
  const setLag = (minLagMs: number): void =>
    cleaner.set(group, { ...cleaned, policy: { ...EAGER_POLICY, minLagMs } });
  const cleaner = new Cleaner({
    semaphore: new Semaphore(1),
    filter: compactionFilterOn(fixture.fileSystem, { keyBytes: 1_024, seed: 0 }),
    pace: {
      sizes: () => ({ blockBytes: 500, stepBytes: 500, syncBytes: 500 }),
      admit: () => Promise.resolve(laterLagMs).then(setLag),
    },
    time: { clock: fixture.time, timers: fixture.time },
    logger: silentLogger,
    backoffMs: 10,
    hasCurrentPolicies: () => isCurrent,
    ask: () => Promise.resolve([]),
  });
  setLag(0);
  fixture.time.advance(10);
  await nextTurn();
  expect(cleaner.counts).toMatchObject({ rounds, failures: 0 });
});

test("a log counts as failing from its second failure in a row until a sweep passes", async () => {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  await fixture.appendData(group, 2);
  await fixture.store.checkpoint();
  let isBroken = true;
  const cleaner = new Cleaner({
    semaphore: new Semaphore(1),
    filter: compactionFilterOn(fixture.fileSystem, { keyBytes: 1_024, seed: 0 }),
    pace: {
      sizes: () => ({ blockBytes: 500, stepBytes: 500, syncBytes: 500 }),
      admit: () => (isBroken ? Promise.reject(new Error("no room")) : Promise.resolve()),
    },
    time: { clock: fixture.time, timers: fixture.time },
    logger: silentLogger,
    backoffMs: 10,
    hasCurrentPolicies: () => true,
    ask: () => Promise.resolve([]),
  });
  const log = fixture.store.openCleaner(group);
  cleaner.set(group, { self: 1, placed: () => [1], log, replica, policy: EAGER_POLICY });
  const afterSweeps = async (count: number): Promise<readonly number[]> => {
    for (let sweep = 0; sweep < count; sweep++) {
      fixture.time.advance(10);
      await nextTurn();
    }
    return [cleaner.counts.failures, cleaner.failingCount];
  };
  expect(await afterSweeps(1)).toEqual([1, 0]);
  expect(await afterSweeps(3)).toEqual([2, 1]);
  isBroken = false;
  expect(await afterSweeps(6)).toEqual([2, 0]);
});
