import { expect, it } from "vitest";
import { retry, type RetryRules } from "./retry.ts";
import { ManualTime } from "./testing/manual-time.ts";

/** Retries an action that fails so often, and records when each attempt begins. */
function start(failureCount: number, options: Partial<RetryRules> = {}, time = new ManualTime()) {
  const attemptsAtMs: number[] = [];
  const action = async () => {
    const attempt = attemptsAtMs.push(time.monotonicMs());
    if (attempt <= failureCount) throw new Error(`failure ${attempt}`);
    return "done";
  };
  const backoff = { firstMs: 10, maxMs: 30 };
  const outcome = retry(action, { timers: time, backoff, ...options }).catch((error) => error);
  const finish = async () => {
    await time.advanceAsync(1_000);
    return await outcome;
  };
  return { time, attemptsAtMs, outcome, finish };
}

it("begins at once, and waits longer after each failure until the action succeeds", async () => {
  const { attemptsAtMs, finish } = start(4);
  expect(attemptsAtMs).toEqual([0]);
  expect(await finish()).toBe("done");
  expect(attemptsAtMs).toEqual([0, 10, 30, 60, 90]);
});

it("rejects with the last error after maxAttempts, and reports every failure", async () => {
  const counts: number[] = [];
  const onFailure = (_error, count) => void counts.push(count);
  const { finish } = start(Infinity, { maxAttempts: 3, onFailure });
  expect(await finish()).toEqual(new Error("failure 3"));
  expect(counts).toEqual([1, 2, 3]);
});

it.each([
  [30, [0, 10]],
  [31, [0, 10, 30]],
  [0, [0]],
])("with a deadline at %i ms makes attempts at %j", async (atMs, expected) => {
  const time = new ManualTime();
  const { attemptsAtMs, finish } = start(Infinity, { deadline: { clock: time, atMs } }, time);
  expect(await finish()).toEqual(new Error(`failure ${expected.length}`));
  expect(attemptsAtMs).toEqual(expected);
});

it("replaces the error at a limit, but not an error that is not retried", async () => {
  const options = { maxAttempts: 2, errorAtLimit: (error) => `gave up after ${error.message}` };
  expect(await start(Infinity, options).finish()).toBe("gave up after failure 2");
  const shouldRetry = (error) => error.message !== "failure 2";
  const refused = start(Infinity, { ...options, shouldRetry });
  expect(await refused.finish()).toEqual(new Error("failure 2"));
});

it("stops waiting when its signal aborts, and leaves no timer", async () => {
  const abort = new AbortController();
  const { time, attemptsAtMs, outcome } = start(Infinity, { signal: abort.signal });
  await time.advanceAsync(15);
  abort.abort("stopped");
  expect(await outcome).toBe("stopped");
  expect(attemptsAtMs).toEqual([0, 10]);
  expect(time.pendingCount).toBe(0);
});
