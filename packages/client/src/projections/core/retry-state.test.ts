import { expect, test } from "vitest";
import { RetryState } from "./retry-state.ts";

const TIMEOUT_MS = 60_000;
const OPTIONS = { max: 16, timeoutMs: TIMEOUT_MS, attempts: Infinity };

interface Call {
  readonly from: number;
  readonly size: number;
  readonly number: number;
  readonly nowMs: number;
}

/**
 * Tries batches of single events with the default backoff, until `count` are applied. `apply`
 * returns the time that it takes, or fails at once. The size of a failed batch is negative.
 */
function sizesOf(count: number, apply: (call: Call) => number | "fails", options = {}): number[] {
  const retries = new RetryState({ ...OPTIONS, ...options });
  const sizes: number[] = [];
  let nowMs = 0;
  for (let from = 0; from < count && retries.failuresInARow < 50;) {
    const size = retries.max;
    const result = apply({ from, size, number: sizes.length, nowMs });
    const spentMs = result === "fails" ? 1 : Math.min(result, TIMEOUT_MS);
    const step = { end: from + size, recordCount: size, spentMs };
    nowMs += spentMs;
    if (result === "fails" || result > TIMEOUT_MS) {
      const backoffMs = Math.min(200 * 2 ** retries.failuresInARow, 10_000);
      retries.onFailed(step, new Error("no"), backoffMs);
      nowMs += backoffMs;
      sizes.push(-size);
    } else {
      retries.onApplied(step);
      from += size;
      sizes.push(size);
    }
  }
  return sizes;
}

const stepTo = (end: number, recordCount: number) => ({ end, recordCount, spentMs: 1 });

test("a batch stays at the size that fits its time", () => {
  expect(sizesOf(20, ({ size }) => 12_000 * size)).toEqual([-16, -8, 4, 4, 4, 4, 4]);
});

test("another failure does not bring back a size that has timed out", () => {
  const sizes = sizesOf(20, ({ size, from, number }) =>
    number === 3 || (from === 6 && number === 5) ? "fails" : 12_000 * size,
  );
  expect(sizes.slice(2).filter((size) => Math.abs(size) > 4)).toEqual([]);
});

test("a failure that passes soon leaves the size alone", () => {
  const sizes = sizesOf(64, ({ number }) => (number % 2 === 0 ? "fails" : 1));
  expect(sizes).toEqual([-16, 16, -16, 16, -16, 16, -16, 16]);
});

test("a batch has its full size again after an outage", () => {
  const sizes = sizesOf(30, ({ number }) => (number < 5 ? Infinity : 1));
  expect(sizes).toEqual([-16, -8, -4, -2, -1, 1, 16, 16]);
});

test.for([400, 5_000, 60_000])("one request in %d ms is made with full batches", (periodMs) => {
  let freeAtMs = 0;
  const limited = ({ nowMs }: Call) => {
    if (nowMs < freeAtMs) return "fails";
    freeAtMs = nowMs + periodMs;
    return 1;
  };
  const applied = sizesOf(10_000, limited, { max: 500 }).filter((size) => size > 0);
  expect(applied.slice(5)).toEqual(applied.slice(5).map(() => 500));
});

test("a batch that is refused for its size costs one failure for each try to grow", () => {
  const sizes = sizesOf(24, ({ size }) => (size > 5 ? "fails" : 1));
  expect(sizes).toEqual([-16, -16, -16, -8, 4, 4, -8, 4, 4, -8, 4, 4]);
});

test("a bad record is narrowed down, and all before it are applied", () => {
  const sizes = sizesOf(16, ({ from, size }) => (from + size > 13 ? "fails" : 1));
  expect(sizes.filter((size) => size > 0)).toEqual([8, 4, 1]);
  expect(sizes.at(-1)).toBe(-1);
});

test("the last attempt takes single stored batches, until the failed batch is applied", () => {
  const sizes = sizesOf(48, ({ number }) => (number === 0 ? "fails" : 1), { attempts: 2 });
  expect(sizes).toEqual([-16, ...Array(16).fill(1), 16, 16]);
});

test("a check of the position ends the retries only if something else has moved it", () => {
  const retries = new RetryState(OPTIONS);
  retries.onFailed(stepTo(4, 1), new Error("no"), 200);
  retries.onApplied(stepTo(3, 0));
  expect(retries).toMatchObject({ attempt: 2, failuresInARow: 1, error: { message: "no" } });
  retries.onMoved();
  expect(retries).toMatchObject({ attempt: 1, failuresInARow: 0, error: undefined });
});

test("the attempts count on until the whole failed batch is applied", () => {
  const retries = new RetryState(OPTIONS);
  for (const end of [16, 8]) retries.onFailed(stepTo(end, end), new Error("no"), 200);
  const attempts = [4, 8, 12, 16].map((end) => {
    retries.onApplied(stepTo(end, 4));
    return retries.attempt;
  });
  expect(attempts).toEqual([3, 3, 3, 1]);
});
