import { expect, it } from "vitest";
import { jobWait } from "./job-wait.ts";

const NOW_MS = 1_000_000;

it.each([
  [{ state: "waiting" }, {}, "A worker: for 30 s"],
  [{ state: "waiting", timeMs: NOW_MS + 5_000 }, {}, "A worker: for 1 s"],
  [{ state: "waiting" }, { paused: true }, "The end of the pause: for 30 s"],
  [{ state: "waiting", behindOffset: 0 }, {}, "An earlier job with its key: for 30 s"],
  [{ state: "delayed", timeMs: NOW_MS + 600_000 }, {}, "Its scheduled time: due in 10 min"],
  [{ state: "retrying", failedCount: 2 }, {}, "Its next attempt: attempt 3 of 5, due now"],
  [{ state: "locked", failedCount: 7 }, {}, "The result from: attempt 8 of 8, held for 30 s"],
  [{ state: "dead", failedCount: 5 }, {}, "An operator: dead for 30 s, after 5 attempts"],
  [{ state: "dead" }, {}, "An operator: dead for 30 s"],
])("says what %j of a queue with %j waits for", (job, queue, text) => {
  const { cause, detail } = jobWait(
    { timeMs: NOW_MS - 30_000, failedCount: 0, ...job },
    { paused: false, attempts: 5, ...queue },
    NOW_MS,
  );
  expect(`${cause}: ${detail}`).toBe(text);
});
