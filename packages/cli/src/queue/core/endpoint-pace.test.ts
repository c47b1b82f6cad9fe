import { expect, it } from "vitest";
import { EndpointPace } from "./endpoint-pace.ts";
import type { PushOutcome } from "./push-outcome.ts";

const JOB = { address: "a", attempt: 1 };

function paceAfter(...outcomes: PushOutcome[]): EndpointPace {
  const pace = new EndpointPace();
  for (const outcome of outcomes)
    pace.onEnded({ job: JOB, outcome, isProbe: false, retryAfterMs: 0 }, 0);
  return pace;
}

const FOUR: PushOutcome[] = ["failed", "unsent", "unavailable", "failed"];

/** The index of the job that becomes the probe, of offers such as "a2" for job a at attempt 2. */
function probeAmong(offers: readonly string[], stepMs = 0): number {
  const pace = paceAfter(...FOUR, "failed");
  return offers.findIndex((offer, at) =>
    pace.accepts({ address: offer.slice(0, -1), attempt: Number(offer.at(-1)) }, at * stepMs),
  );
}

it("five failures of any kind in a row allow one request at a time", () => {
  expect(paceAfter(...FOUR).waitMs(9, 0)).toBe(0);
  expect(paceAfter(...FOUR, "done", ...FOUR).isDown).toBe(false);
  expect(paceAfter(...FOUR, "dead", ...FOUR).isDown).toBe(false);
  const pace = paceAfter(...FOUR, "unsent");
  expect([pace.waitMs(0, 0), pace.waitMs(0, 1_000)]).toEqual([1_000, 0]);
  expect(pace.waitMs(1, 1_000)).toBe(Infinity);
});

it("only failed probes double the pause, up to 30 seconds, and a success starts over", () => {
  const pace = paceAfter(...FOUR, ...FOUR, ...FOUR);
  const pauses: number[] = [];
  for (let nowMs = 0; pauses.length < 7; ) {
    pauses.push(pace.waitMs(0, nowMs));
    nowMs += pauses.at(-1)!;
    pace.onEnded(
      { job: JOB, outcome: "unavailable", isProbe: true, retryAfterMs: undefined },
      nowMs,
    );
  }
  expect(pauses).toEqual([1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]);
  pace.onEnded({ job: JOB, outcome: "done", isProbe: true, retryAfterMs: undefined }, 0);
  expect(pace.waitMs(9, 0)).toBe(0);
  for (const outcome of [...FOUR, "failed"] as const) {
    pace.onEnded({ job: JOB, outcome, isProbe: false, retryAfterMs: undefined }, 0);
  }
  expect(pace.waitMs(0, 0)).toBe(1_000);
});

it("Retry-After extends the pause of an endpoint that is down, up to five minutes", () => {
  const waitAfter = (pace: EndpointPace, retryAfterMs: number): number => {
    pace.onEnded({ job: JOB, outcome: "failed", isProbe: false, retryAfterMs }, 0);
    return pace.waitMs(0, 0);
  };
  expect(waitAfter(paceAfter(), 60_000)).toBe(0);
  expect(waitAfter(paceAfter(...FOUR), 60_000)).toBe(60_000);
  expect(waitAfter(paceAfter(...FOUR), 3_600_000)).toBe(300_000);
});

/** Ends a request for an attempt such as "a2", which ran from one time to another. */
function end(pace: EndpointPace, attempt: string, outcome: PushOutcome, [startedMs, nowMs]) {
  const job = { address: attempt[0], attempt: Number(attempt[1]) };
  pace.onEnded({ job, outcome, isProbe: false, startedMs, retryAfterMs: undefined }, nowMs);
}

it("a job is to blame once a request has begun after its failure, and has just succeeded", () => {
  const pace = new EndpointPace();
  end(pace, "b1", "done", [0, 1]);
  expect(pace.blames("a")).toBe(false);
  end(pace, "a5", "unavailable", [5, 10]);
  end(pace, "c1", "done", [1, 11]);
  expect(pace.blames("a")).toBe(false);
  // The job is given back, and fails again before the slower request ends.
  end(pace, "a5", "unavailable", [12, 20]);
  end(pace, "d1", "done", [11, 21]);
  expect(pace.blames("a")).toBe(true);
  end(pace, "e1", "unavailable", [21, 22]);
  expect(pace.blames("a")).toBe(false);
});

it("a success that began before an outage does not end it", () => {
  const pace = new EndpointPace();
  for (const address of "abcde") end(pace, `${address}1`, "unavailable", [12, 13]);
  end(pace, "f1", "done", [1, 14]);
  expect(pace.isDown).toBe(true);
  end(pace, "g1", "done", [15, 16]);
  expect(pace.isDown).toBe(false);
});

it("the probe is a job that has used few attempts", () => {
  expect(paceAfter().accepts({ address: "a", attempt: 4 }, 0)).toBe(true);
  expect(probeAmong(["a2", "a2", "b2", "a2", "c1"])).toBe(4);
  expect(probeAmong(["a3", "b2", "a3", "a3", "b2"])).toBe(4);
  expect(probeAmong(["a3", "a3", "a3"])).toBe(2);
});

it("the search for a probe has limits", () => {
  const many = Array.from({ length: 50 }, (_, at) => `${at}-3`);
  expect(probeAmong(many)).toBe(16);
  expect(probeAmong(["gone2", ...many])).toBe(32);
  expect(probeAmong(many, 60_000)).toBe(1);
});
