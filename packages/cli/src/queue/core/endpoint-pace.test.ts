// The transitions one by one. test/simulated/pushed-jobs.test.ts runs whole backlogs.
import { expect, it } from "vitest";
import { EndpointPace } from "./endpoint-pace.ts";
import type { PushReply } from "./push-verdict.ts";

type End = PushReply["end"];

/** A pace with a concurrency of 10 and a clock. A job such as "a2" is job a at attempt 2 of 5. */
class Driver {
  readonly pace = new EndpointPace(10);
  nowMs = 0;

  /** Sends a request, and returns the function that replies to it. */
  send(job: string) {
    const request = this.pace.onSent({ address: job[0], attempt: Number(job[1] ?? 1) });
    return (end: End, more: Partial<PushReply> = {}) => {
      const reply = { end, error: { code: "", message: "" }, ...more };
      return this.pace.onReply(request, reply, 5, this.nowMs).action;
    };
  }

  /** Sends the jobs one after the other, each with the same reply. */
  each(jobs: string, end: End, more?: Partial<PushReply>): this {
    for (const job of jobs.split(" ")) this.send(job)(end, more);
    return this;
  }

  get waitMs(): number {
    return this.pace.waitMs(this.nowMs);
  }
}

it.each([500, "timed out", 429, 503, "unsent"] as const)(
  "five jobs in a row with %s are an outage",
  (end) => {
    const driver = new Driver().each("a b c d", end).each("e", 422).each("f g h i f2 g2", end);
    expect(driver.pace.state).toBe("healthy");
    expect([driver.each("j", end).pace.state, driver.waitMs]).toEqual(["failing", 1_000]);
    const probe = driver.send("k");
    expect(driver.waitMs).toBe(Infinity);
    probe(200);
    expect([driver.pace.state, driver.waitMs]).toEqual(["healthy", 0]);
  },
);

it("only failed probes double the pause, up to 30 seconds, and a success starts over", () => {
  const driver = new Driver();
  for (const reply of "abcdefghij".split("").map((job) => driver.send(job))) reply(503);
  const pauses = "klmnopq".split("").map((job) => {
    const { waitMs } = driver;
    driver.nowMs += waitMs;
    driver.each(job, 503);
    return waitMs;
  });
  expect(pauses).toEqual([1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]);
  expect(driver.each("r", 200).each("s t u v w", 503).waitMs).toBe(1_000);
});

it("a failing endpoint gets an untried job after a second, but no other", () => {
  const driver = new Driver().each("a b c d e f g", 500);
  const accepts = (attempts: number) =>
    driver.pace.accepts({ address: "x", attempt: 1, attempts }, driver.nowMs);
  expect(accepts(5)).toBe(false);
  driver.nowMs = 1_000;
  expect([accepts(5), accepts(1), driver.waitMs]).toEqual([true, false, 1_000]);
  driver.nowMs = 4_000;
  expect(accepts(1)).toBe(true);
});

it("Retry-After extends the pause after failures in a row, up to five minutes", () => {
  expect(new Driver().each("a b c d", 500, { retryAfterMs: 60_000 }).waitMs).toBe(0);
  expect(new Driver().each("a b c d e", 500, { retryAfterMs: 60_000 }).waitMs).toBe(60_000);
  expect(new Driver().each("a b c d e", 503, { retryAfterMs: 3_600_000 }).waitMs).toBe(300_000);
});

it("each earlier request that still runs allows two more failures, and its success ends no outage", () => {
  const driver = new Driver();
  const [first] = [driver.send("x"), driver.send("y")];
  expect(driver.each("a b c d e f g h", 503).pace.state).toBe("healthy");
  expect(driver.each("i", 503).pace.state).toBe("failing");
  first(200);
  expect(driver.pace.state).toBe("failing");
});

it("interrupted requests say nothing about the endpoint", () => {
  const interrupted = { interruption: { action: "abort" } } as const;
  expect(new Driver().each("a b c d e", "disconnected", interrupted).pace.state).toBe("healthy");
});

it("a 429 lowers the concurrency to what runs, and successes raise it after a second", () => {
  const driver = new Driver();
  const replies = "abcdefghi".split("").map((job) => driver.send(job));
  replies.pop()(429);
  expect([driver.pace.state, driver.waitMs]).toEqual(["throttled", Infinity]);
  replies.pop()(200);
  replies.push(driver.send("j"));
  expect(driver.waitMs).toBe(Infinity);
  driver.nowMs = 1_000;
  replies.pop()(200);
  expect([driver.pace.state, driver.waitMs]).toEqual(["throttled", 0]);
  replies.pop()(200);
  expect(driver.pace.state).toBe("healthy");
});

it("a 502 takes the last attempt once a request sent after the job's failure has just succeeded", () => {
  const driver = new Driver().each("b", 200);
  const earlier = driver.send("c");
  expect(driver.send("a5")(502)).toBe("spare");
  earlier(200);
  expect(driver.send("a5")(502)).toBe("spare");
  expect(driver.each("d", 200).each("e", 502).send("a5")(502)).toBe("spare");
  expect(driver.each("f", 200).send("a5")(502)).toBe("retry");
});
