import { CodedError, type QueueDescription, type QueuedJob } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { jobWaitText, queueWarnings } from "./queue-text.ts";

const NOW_MS = 1_800_000_000_000;
const queue = { name: "mail", topic: "out", attempts: 5, isPaused: false } as QueueDescription;

describe("what a job waits for", () => {
  const lock = { worker: "w1", token: 3, leftMs: 20_000 };
  const error = { code: "EXIT_1", message: "no\n  route" };
  it.each<[Partial<QueuedJob>, string]>([
    [{ state: "waiting" }, "a worker, for 9 min"],
    [{ state: "waiting", behindOffset: 4n }, "job 2/4 of its key, for 9 min"],
    [{ state: "delayed", timeMs: NOW_MS + 30 * 86_400_000 }, "its time, in 30 days"],
    [{ state: "locked", lock }, "worker w1, for 9 min (attempt 1 of 5, lock ends in 20 s)"],
    [
      { state: "retrying", failedCount: 2, timeMs: NOW_MS + 4_000, error },
      "attempt 3 of 5, in 4 s; EXIT_1: no route",
    ],
    [
      { state: "dead", failedCount: 5, error },
      "someone to revive it, for 9 min, after 5 attempts; EXIT_1: no route",
    ],
  ])("is said in words: %#", (overrides, text) => {
    const job = {
      partition: 2,
      offset: 7n,
      failedCount: 0,
      timeMs: NOW_MS - 540_000,
      ...overrides,
    };
    expect(jobWaitText(job as QueuedJob, queue, NOW_MS)).toBe(text);
  });
});

it("names each bound with its partitions and a cure, lost jobs, and silent partitions", () => {
  const partitions = [
    { partition: 0, lostCount: 2, doneOffset: 5n, bounds: ["hold"] },
    { partition: 1, lostCount: 1, doneOffset: 0n, bounds: ["entries", "hold"] },
  ];
  const failures = [{ partition: 2, error: new CodedError("LEADER_NOT_AVAILABLE", "no leader") }];
  const described = { ...queue, bounds: ["entries", "hold"], partitions, failures };
  expect(queueWarnings(described as unknown as QueueDescription)).toEqual([
    expect.stringMatching(/"entries" reached in partition 1\. .*purge mail --state dead/s),
    expect.stringMatching(
      /"hold" reached in partition 0, 1\. .*0\/5, 1\/0, .*alter out --set hold.max.bytes/s,
    ),
    expect.stringMatching(/^3 jobs lost/),
    expect.stringMatching(/^Partition 2 has not responded.*no leader$/),
  ]);
});
