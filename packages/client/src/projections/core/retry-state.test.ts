import { expect, test } from "vitest";
import { RetryState } from "./retry-state.ts";

/** Tries batches of single events until `count` are applied. Returns their sizes, negative if failed. */
function sizesOf(count: number, msOf: (size: number, call: number) => number): number[] {
  const retries = new RetryState({ max: 16, attempts: Infinity });
  const sizes: number[] = [];
  for (let from = 0; from < count; ) {
    const step = { end: from + retries.max, recordCount: retries.max };
    const spentMs = msOf(step.recordCount, sizes.length);
    sizes.push(spentMs > 100 ? -step.recordCount : step.recordCount);
    if (spentMs > 100) retries.onFailed(step, new Error("late"));
    else retries.onSucceeded(step, (from = step.end), spentMs < 25);
  }
  return sizes;
}

test("a batch stays at the size that fits its time", () => {
  expect(sizesOf(20, (size) => 20 * size)).toEqual([-16, -8, 4, 4, 4, 4, 4]);
});

test("a batch grows back after an outage", () => {
  const sizes = sizesOf(40, (_size, call) => (call < 5 ? Infinity : 1));
  expect(sizes).toEqual([-16, -8, -4, -2, -1, 1, 2, 4, 8, 16, 16]);
});

test("a check of the position ends the retries only if something else has moved it", () => {
  const retries = new RetryState({ max: 16, attempts: Infinity });
  retries.onFailed({ end: 4, recordCount: 1 }, new Error("no"));
  const check = { end: 3, recordCount: 0 };
  retries.onSucceeded(check, 3, true);
  expect(retries).toMatchObject({ attempt: 2, error: { message: "no" } });
  retries.onSucceeded(check, 4, true);
  expect(retries).toMatchObject({ attempt: 1, error: undefined });
});

test("the attempts count on until the whole failed batch is applied", () => {
  const retries = new RetryState({ max: 16, attempts: Infinity });
  for (const end of [16, 8]) retries.onFailed({ end, recordCount: end }, new Error("no"));
  const attempts = [4, 8, 12, 16].map((end) => {
    retries.onSucceeded({ end, recordCount: 4 }, end, false);
    return retries.attempt;
  });
  expect(attempts).toEqual([3, 3, 3, 1]);
});
