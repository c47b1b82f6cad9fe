import { describe, expect, it } from "vitest";
import { timetableOf } from "./timetable-of.ts";

const cronIn = (cron: string, timeZone = "UTC") => timetableOf({ type: "cron", cron, timeZone });
const MINUTE_MS = 60_000;

describe("a cron pattern", () => {
  // Each list has consecutive times.
  it.each([
    [
      "a skipped time",
      "30 2 * * *",
      "Europe/Berlin",
      "2027-03-27T02:30+01:00 2027-03-28T03:00+02:00 2027-03-29T02:30+02:00",
    ],
    [
      "a repeated time",
      "30 2 * * *",
      "Europe/Berlin",
      "2027-10-30T02:30+02:00 2027-10-31T02:30+02:00 2027-11-01T02:30+01:00",
    ],
    [
      "several skipped times",
      "0,30 1-3 * * *",
      "Europe/Berlin",
      "2027-03-28T01:30+01:00 2027-03-28T03:00+02:00 2027-03-28T03:30+02:00",
    ],
    [
      "a repeated time in a list",
      "30 2,14 * * *",
      "Europe/Berlin",
      "2027-10-31T02:30+02:00 2027-10-31T14:30+01:00",
    ],
    [
      "a repeated hour",
      "30 * * * *",
      "Europe/Berlin",
      "2027-10-31T02:30+02:00 2027-10-31T02:30+01:00 2027-10-31T03:30+01:00",
    ],
    [
      "a skipped hour",
      "30 * * * *",
      "Europe/Berlin",
      "2027-03-28T01:30+01:00 2027-03-28T03:30+02:00",
    ],
    [
      "a skipped half hour",
      "15 2 * * *",
      "Australia/Lord_Howe",
      "2027-10-02T02:15+10:30 2027-10-03T02:30+11:00 2027-10-04T02:15+11:00",
    ],
    [
      "a repeated half hour",
      "45 1 * * *",
      "Australia/Lord_Howe",
      "2027-04-03T01:45+11:00 2027-04-04T01:45+11:00 2027-04-05T01:45+10:30",
    ],
    [
      "a skipped midnight",
      "@daily",
      "America/Santiago",
      "2024-09-07T00:00-04:00 2024-09-08T01:00-03:00 2024-09-09T00:00-03:00",
    ],
    [
      "a repeated midnight",
      "@daily",
      "America/Havana",
      "2024-11-02T00:00-04:00 2024-11-03T00:00-04:00 2024-11-04T00:00-05:00",
    ],
    ["seconds", "*/20 * * * * *", "UTC", "2027-01-01T00:00:40Z 2027-01-01T00:01:00Z"],
    ["leap days", "0 0 29 2 *", "Asia/Kathmandu", "2096-02-29T00:00+05:45 2104-02-29T00:00+05:45"],
    ["last days", "0 0 L * *", "UTC", "2027-01-31T00:00Z 2027-02-28T00:00Z"],
    ["a short month", "0 0 1,30 * *", "UTC", "2027-02-01T00:00Z 2027-03-01T00:00Z"],
    [
      "a day or a weekday",
      "0 0 1 * MON",
      "UTC",
      "2027-03-29T00:00Z 2027-04-01T00:00Z 2027-04-05T00:00Z",
    ],
    ["a question mark", "0 0 12 ? * MON", "UTC", "2027-03-29T12:00Z 2027-04-05T12:00Z"],
  ])("handles %s, from whichever moment it is asked", (_case, cron, zone, list) => {
    const timetable = cronIn(cron, zone);
    const times = list.split(" ").map((text) => Date.parse(text));
    for (const [index, nextMs] of times.slice(1).entries()) {
      const lastMs = times[index]!;
      const moments = [0, 20, 40, 70].flatMap((minutes) => [
        lastMs + minutes * MINUTE_MS,
        nextMs - 1 - minutes * MINUTE_MS,
      ]);
      for (const afterMs of moments.filter((each) => each >= lastMs && each < nextMs)) {
        expect(new Date(timetable.next(afterMs))).toEqual(new Date(nextMs));
      }
    }
  });

  it.each([
    "",
    "* * * *",
    "* * * * * * *",
    "61 * * * *",
    "H * * * *",
    "*/0 * * * *",
    "@reboot",
    "2030-01-01T00:00:00",
  ])("is refused if it is %j", (cron) =>
    expect(() => cronIn(cron)).toThrow(/invalid cron pattern/),
  );

  it.each(["", "Europe/Nowhere", "+01:00"])("is refused in the zone %j", (zone) => {
    expect(() => cronIn("@daily", zone)).toThrow(/unknown time zone/);
  });

  it("finds the latest time after years, and stops counting the missed ones", () => {
    const [firstMs, lastMs] = [Date.UTC(2027, 0), Date.UTC(2037, 5)];
    const timetable = cronIn("* * * * * *", "Europe/Berlin");
    expect(timetable.latest(firstMs, lastMs + 999)).toEqual({ timeMs: lastMs, missedCount: 100 });
    expect(timetable.latest(firstMs, firstMs + 5_000).missedCount).toBe(5);
  });
});
