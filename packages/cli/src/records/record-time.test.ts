import { expect, it } from "vitest";
import { timeInField } from "./record-time.ts";

const NINE_MS = Date.UTC(2024, 0, 31, 9);

it.each([
  "2024-01-31T09:00Z",
  "2024-01-31 10:00:00.000+01:00",
  " 2024-01-31T04:00:00-05 ",
  NINE_MS,
  NINE_MS + 0.75,
  String(NINE_MS),
])("reads %j as a timestamp", (value) => {
  expect(timeInField(value, "at", 3)).toBe(NINE_MS);
});

it.each([
  ["2024-01-31 09:00:00", "has no time zone"],
  ["2024-01-31", "has no time zone"],
  [NINE_MS / 1000, "looks like seconds"],
  [`${NINE_MS / 1000}.25`, "looks like seconds"],
  [NINE_MS * 1000, "may be in another unit"],
  ["20240131", "may be in another unit"],
  [202401310900, "may be in another unit"],
  [20240131090000, "may be in another unit"],
  [0, "may be in another unit"],
  ["1969-12-31T23:00Z", "is before 1970"],
  ["2024-02-31T09:00Z", "is not a time"],
  ["01/02/2024 09:00 CST", "is not a time"],
  [-1, "is not a time"],
  ["", "is not a time"],
  [null, "is not a time"],
  [[NINE_MS], "is not a time"],
])("refuses %j, which %s", (value, problem) => {
  expect(() => timeInField(value, "at", 3)).toThrow(
    `line 3 of the input has ${JSON.stringify(value)} in "at", which ${problem}`,
  );
});
