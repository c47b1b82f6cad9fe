import { expect, test } from "vitest";
import { CompactionWatch } from "./compaction-watch.ts";

const MINUTE_MS = 60_000;
const IMAGE = { topics: new Map([["id", { name: "users", partitions: [{ group: 1 }] }]]) };
const HELD = {
  compactableOffset: 2,
  compactionHold: { reason: "held", expectedMs: 5 * MINUTE_MS },
};

/** The minute of the first warning within a day, and its text. */
function firstWarning({ maxLagMs = Infinity, status = () => ({}), failure, ...offsets }) {
  let minute = 0;
  const replica = { stableOffset: 9, highWatermark: 9, compactableOffset: 9, ...offsets };
  const log = { dueOffset: () => 9, status: () => status(minute) };
  const replicas = new Map([[1, { replica, log, policy: { maxLagMs } }]]);
  const watch = new CompactionWatch({ replicas, failureOf: () => failure }, 0);
  for (; minute < 1_440; minute++) {
    watch.check(minute * MINUTE_MS);
    const [warning] = watch.warnings(IMAGE, 3);
    if (warning !== undefined) return [minute, warning];
  }
  return undefined;
}

test.each([
  ["no room", 0, { failure: "no room" }],
  ["an open transaction", 11, { ...HELD, stableOffset: 2 }],
  ["held", 21, HELD],
  ["held", 13, { ...HELD, maxLagMs: MINUTE_MS }],
  ["the cleaner is busy", 131, { status: () => ({ progress: 0.5 }) }],
])("the reason '%s' is reported after %i minutes", (reason, minute, log) => {
  const text = `compaction of users does not advance on broker 3: ${reason}`;
  expect(firstWarning(log)).toEqual([minute, expect.stringContaining(text)]);
});

test("a log that is always due is not reported while it advances", () => {
  expect(firstWarning({ status: (minute) => ({ progress: minute / 2_000 }) })).toBeUndefined();
  expect(
    firstWarning({ ...HELD, status: (minute) => ({ lastCleanedMs: minute }) }),
  ).toBeUndefined();
});
