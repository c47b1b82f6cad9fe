import { setImmediate as nextTurn } from "node:timers/promises";
import { Semaphore, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { Eraser } from "./eraser.ts";

const WITHIN_MS = 1_000;
const SWEEP_MS = 100;

/** An eraser with one log of ten records, whose steps are recorded. */
function setUp({
  markOffset = 5,
  aheadMs = 0,
  isPurged = true,
  isWalStale = false,
  ...changes
} = {}) {
  const time = new ManualTime();
  const steps: string[] = [];
  const log = {
    erasedOffset: 0,
    filteredOffset: 0,
    cleanedMs: time.wallMs(),
    active: { baseOffset: 0, baseIndex: 1 },
    async seal(offset, cut) {
      if (log.active.baseOffset > offset && log.active.baseIndex > (cut?.index ?? 0)) return false;
      log.active = { baseOffset: replica.highWatermark, baseIndex: (cut?.index ?? 0) + 1 };
      return steps.push("seal") > 0;
    },
    /** The segments beyond it end in entries whose commit is not stored yet. */
    storedOffset: Infinity,
    async filter({ stableOffset }, dueOffset, cut) {
      const endOffset = Math.min(stableOffset, log.storedOffset, cut?.offset ?? Infinity);
      if (endOffset <= dueOffset) return false;
      log.filteredOffset = endOffset;
      return steps.push("filter") > 0;
    },
    async confirm(offset) {
      log.erasedOffset = offset;
      steps.push("confirm");
    },
  };
  const replica = {
    logStartOffset: 0,
    stableOffset: 10,
    highWatermark: 10,
    compactableOffset: Infinity,
    saveSnapshot: async () => steps.push("snapshot") > 0,
    ...changes,
  };
  replica.erasureLimit = replica;
  const mark = { offset: markOffset, timestampMs: time.wallMs() + aheadMs };
  const findMark = async (fromOffset) => (mark.offset >= fromOffset ? mark : undefined);
  const eraser = new Eraser({
    semaphore: new Semaphore(1),
    leftovers: { purgeWal: async () => steps.push("purge") > 0 && isPurged },
    purgeSnapshots: async () => void steps.push("purge snapshots"),
    checkpoint: async () => void steps.push("checkpoint"),
    isWalStale: () => isWalStale,
    time: { clock: time, timers: time },
    logger: silentLogger,
    backoffMs: SWEEP_MS,
  });
  const erased = { withinMs: WITHIN_MS, mergeSpanMs: Infinity, log, replica, findMark };
  eraser.set(1, erased);
  eraser.start();
  const pass = async (durationMs: number) => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += SWEEP_MS) {
      time.advance(SWEEP_MS);
      await nextTurn();
    }
  };
  return { steps, log, replica, pass, pending: () => eraser.pendingOf(erased) };
}

const PASS = ["seal", "filter", "purge", "confirm", "checkpoint"];

test.each([
  ["a mark", {}],
  ["a mark whose timestamp is a year ahead", { aheadMs: 365 * 86_400_000 }],
  ["deleted records, among which there may be a mark", { markOffset: -1, logStartOffset: 3 }],
])("one pass begins at half of the deadline for %s", async (_, options) => {
  const { steps, pass, pending } = setUp(options);
  await pass(WITHIN_MS / 2 - SWEEP_MS);
  expect([steps, pending()?.obstacle]).toEqual([[], undefined]);
  await pass(WITHIN_MS / 2 + SWEEP_MS);
  expect([steps, pending()]).toEqual([PASS, undefined]);
  await pass(3 * WITHIN_MS);
  expect(steps).toEqual(PASS);
});

test("a log without marks is left alone", async () => {
  const { steps, pass } = setUp({ markOffset: -1 });
  await pass(2 * WITHIN_MS);
  expect(steps).toEqual([]);
});

test.each([
  [Infinity, 10],
  [7, 7],
])(
  "a pass waits a while for the segment that it has sealed: %d",
  async (laterOffset, erasedOffset) => {
    const { steps, log, replica, pass } = setUp({ compactableOffset: 7 });
    await pass(WITHIN_MS / 2 + 2 * SWEEP_MS);
    expect(steps).toEqual(["seal"]);
    replica.compactableOffset = laterOffset;
    await pass(WITHIN_MS / 4);
    expect([steps, log.erasedOffset]).toEqual([PASS, erasedOffset]);
  },
);

test("a pass also waits until the commit of that segment is stored", async () => {
  const { steps, log, pass } = setUp();
  log.storedOffset = 7;
  await pass(WITHIN_MS / 2 + 2 * SWEEP_MS);
  log.storedOffset = Infinity;
  await pass(WITHIN_MS / 4);
  expect([steps, log.erasedOffset]).toEqual([PASS, 10]);
});

const PASS_WITH_JOBS = PASS.toSpliced(3, 0, "snapshot", "purge snapshots");

test("an unfinished job postpones a pass, and is named as the reason", async () => {
  const erasureHold = { offset: 2, reason: "queue mail has the dead job 0/2" };
  const { steps, pass, pending } = setUp({ erasureHold });
  await pass(2 * WITHIN_MS);
  expect([steps, pending()?.obstacle]).toEqual([[], erasureHold.reason]);
  erasureHold.offset = Infinity;
  await pass(2 * SWEEP_MS);
  expect(steps).toEqual(PASS_WITH_JOBS);
});

test("a job after the mark holds up only the later marks", async () => {
  const { steps, log, pass } = setUp({ erasureHold: { offset: 7 } });
  await pass(WITHIN_MS + 2 * SWEEP_MS);
  expect([steps, log.erasedOffset]).toEqual([PASS_WITH_JOBS, 7]);
});

test("nothing is confirmed while the stored state may have the errors of jobs", async () => {
  const { log, pass } = setUp({ erasureHold: { offset: 10 }, saveSnapshot: async () => false });
  await pass(2 * WITHIN_MS);
  expect([log.filteredOffset, log.erasedOffset]).toEqual([10, 0]);
});

test("nothing is confirmed while the write-ahead log keeps an old file", async () => {
  const { steps, log, pass } = setUp({ isPurged: false });
  await pass(WITHIN_MS);
  expect([steps.slice(0, 4), log.erasedOffset]).toEqual([["seal", "filter", "purge", "purge"], 0]);
});

test("the write-ahead log is purged for a replica that has left", async () => {
  const { steps, pass } = setUp({ markOffset: -1, isWalStale: true });
  await pass(SWEEP_MS);
  expect(steps.slice(0, 2)).toEqual(["purge", "purge snapshots"]);
});
