import { describe, expect, it } from "vitest";
import { jobHeaders, type NewJob, recordOf } from "./new-job.ts";

const NOW_MS = Date.UTC(2030, 0);
const YEAR_MS = 366 * 86_400_000;

describe("the timing of a job", () => {
  it.each([
    [{}, {}],
    [{ delayMs: 0, priority: 0 }, { "deliver.priority": "0" }],
    [{ delayMs: 0.2 }, { "deliver.at": `${NOW_MS + 1}` }],
    [{ delayMs: YEAR_MS }, { "deliver.at": `${NOW_MS + YEAR_MS}` }],
    [{ at: new Date(NOW_MS) }, { "deliver.at": `${NOW_MS}` }],
    [{ at: "2030-01-01T01:00:00+01:00" }, { "deliver.at": `${NOW_MS}` }],
  ])("%j becomes %j", (timing, headers) => {
    expect(jobHeaders(timing, NOW_MS)).toEqual(headers);
  });

  it.each([
    [{ delayMs: -1 }, "delayMs is -1"],
    [{ delayMs: Number.NaN }, "delayMs is NaN"],
    [{ delayMs: Infinity }, "delayMs is Infinity"],
    [{ delayMs: "5s" }, 'delayMs is "5s"'],
    [{ delayMs: 1, at: NOW_MS }, "not both"],
    [{ at: new Date("soon") }, "at is Invalid Date"],
    [{ at: "2030-01-01T00:00" }, "with a zone"],
    [{ at: NOW_MS / 1_000 }, "looks like seconds"],
    [{ at: NOW_MS * 1_000 }, "year 2500"],
    [{ priority: 10 }, "priority is 10"],
    [{ priority: 1.5 }, "priority is 1.5"],
    [{ priority: "high" }, 'priority is "high"'],
    [{ delay: 5 }, 'write "delayMs"'],
    [{ headers: { "deliver.at": "tomorrow" } }, "deliver.at cannot be read"],
    [{ value: undefined }, "has no value"],
  ])("%j is refused", (fields, message) => {
    const job = { value: 1, ...fields } as NewJob;
    expect(() => recordOf(job, NOW_MS)).toThrow(message);
  });

  it("replaces the header of a record that is added again, and keeps the others", () => {
    const headers = { trace: "t", "deliver.priority": "1" };
    expect(recordOf({ value: 1, headers, priority: 9 }, NOW_MS).headers).toEqual([
      { key: "trace", value: "t" },
      { key: "deliver.priority", value: "9" },
    ]);
  });
});
