import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { parseTime, timeInWords } from "./time-text.ts";

beforeAll(() => void vi.stubEnv("TZ", "Europe/Berlin"));
afterAll(() => void vi.unstubAllEnvs());

it.each([
  ["2024-01-12", "2024-01-11T23:00Z"],
  ["2024-01", "2023-12-31T23:00Z"],
  ["2024-07-12T09:30", "2024-07-12T07:30Z"],
  ["2024-01-12t09:30:15.123456z", "2024-01-12T09:30:15.123Z"],
  ["2024-01-12T09:30:15.5-05:30", "2024-01-12T15:00:15.500Z"],
  ["2024-01-12T24:00Z", "2024-01-13T00:00Z"],
  ["2024-01-12Z", "2024-01-12T00:00Z"],
  ["2024-01-12 UTC", "2024-01-12T00:00Z"],
  ["2024-01-12 09:30:00 +0200", "2024-01-12T07:30Z"],
  ["2024-01-12 09:30:00+02", "2024-01-12T07:30Z"],
  ["2024/1/12 9:30", "2024-01-12T08:30Z"],
  ["12-Jan-2024", "2024-01-11T23:00Z"],
  ["January 12, 2024, 12:30 AM", "2024-01-11T23:30Z"],
  ["Fri, 12 Jan 2024 09:30:00 GMT", "2024-01-12T09:30Z"],
  ["Tue Jan  2 09:30:00 PM EST 2024", "2024-01-03T02:30Z"],
  ["Fri Jan 12 09:30:00 2024 +0200", "2024-01-12T07:30Z"],
  ["Fri Jan 12 2024 09:30:00 GMT+0200 (Eastern European Standard Time)", "2024-01-12T07:30Z"],
  ["01/31/2024", "2024-01-30T23:00Z"],
  ["1/31/24", "2024-01-30T23:00Z"],
  ["5/05/2024", "2024-05-04T22:00Z"],
])("reads %s, which has one meaning", (text, meant) => {
  expect(parseTime(text, 0)).toBe(Date.parse(meant));
});

it.each([
  "12.01.2024",
  "01/12/2024 09:30",
  "12-01-24",
  "24-01-12",
  "12 Jan 24",
  "12 Jan",
  "yesterday 5",
  "before 12 Jan 2024",
  "30 Feb 2024",
  "2024-13-01",
  "2024-01-00",
  "2024-01-12T25:00",
  "2024-01-12T09:60",
  "2024-01-12 13:00 pm",
  "2024-01-12 09:30 IST",
  "20240112093000",
  "1.5",
  "-1",
  "",
])("refuses %j", (text) => {
  expect(parseTime(text, 0)).toBeUndefined();
});

it("says a time with the month's name and the zone", () => {
  expect(timeInWords(Date.parse("2024-01-12T08:30Z"))).toMatch(
    /^12 January 2024\D+09:30:00 GMT\+01:00$/,
  );
});
