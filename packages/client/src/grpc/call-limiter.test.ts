import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { CALLS_IN_FLIGHT_MAX, CallLimiter } from "./call-limiter.ts";

/** Makes calls to a broker that needs `answerMs` for each, and collects how they end. */
function burst(count: number, answerMs: number, limits: object = {}) {
  const time = new ManualTime();
  const limiter = new CallLimiter({ clock: time, timers: time });
  const ends: string[] = [];
  const call = (timeoutMs: number) =>
    new Promise<void>((resolve, reject) => {
      if (answerMs <= timeoutMs) time.after(answerMs, resolve);
      else time.after(timeoutMs, () => reject(new CodedError("REQUEST_TIMED_OUT", "late")));
    });
  for (let n = 0; n < count; n++) {
    limiter.run({ timeoutMs: 300, totalMs: 30_000, ...limits }, call).then(
      () => ends.push("answered"),
      (error: CodedError) => ends.push(error.code),
    );
  }
  return { time, count: (end: string) => ends.filter((each) => each === end).length };
}

describe("calls that take turns", () => {
  it("are all answered, although the last waits for many times its timeout", async () => {
    const { time, count } = burst(10 * CALLS_IN_FLIGHT_MAX, 200);
    await time.advanceAsync(250);
    expect(count("answered")).toBe(CALLS_IN_FLIGHT_MAX);
    await time.advanceAsync(2_000);
    expect(count("answered")).toBe(10 * CALLS_IN_FLIGHT_MAX);
    expect(time.pendingCount).toBe(0);
  });

  it("end within two timeouts when the broker is silent", async () => {
    const { time, count } = burst(10 * CALLS_IN_FLIGHT_MAX, Infinity);
    await time.advanceAsync(600);
    expect(count("REQUEST_TIMED_OUT")).toBe(10 * CALLS_IN_FLIGHT_MAX);
  });

  it("do not outlast their total time", async () => {
    const { time, count } = burst(10 * CALLS_IN_FLIGHT_MAX, 200, { totalMs: 500 });
    await time.advanceAsync(501);
    expect(count("answered")).toBe(2 * CALLS_IN_FLIGHT_MAX);
    expect(count("REQUEST_TIMED_OUT")).toBe(8 * CALLS_IN_FLIGHT_MAX);
  });

  it("stop waiting when their signal aborts", async () => {
    const stop = new AbortController();
    const { time, count } = burst(CALLS_IN_FLIGHT_MAX + 5, 200, { signal: stop.signal });
    stop.abort();
    await time.advanceAsync(1);
    expect(count("ABORTED")).toBe(5);
  });
});
