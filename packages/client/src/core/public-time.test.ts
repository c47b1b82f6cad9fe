import { describe, expect, it } from "vitest";
import { recordLine } from "../http/core/batch-line.ts";
import { timestampOf } from "../produce/producer-record.ts";
import { fromPublicTime } from "./public-time.ts";

const SECONDS = 1_767_225_600;

describe("fromPublicTime", () => {
  it.each([
    [SECONDS * 1000, SECONDS * 1000],
    [`${SECONDS}000`, SECONDS * 1000],
    [BigInt(SECONDS * 1000), SECONDS * 1000],
    ["2026-01-01T01:00:00+01:00", SECONDS * 1000],
    [new Date(SECONDS), SECONDS],
    [new Date(SECONDS).toISOString(), SECONDS],
    [5, 5],
  ])("reads %s", (time, timeMs) => {
    expect(fromPublicTime(time, "at")).toBe(timeMs);
  });

  it.each([SECONDS, SECONDS + 0.5, `${SECONDS}`, BigInt(SECONDS)])(
    "refuses the seconds %s",
    (time) => {
      expect(() => fromPublicTime(time, "at")).toThrow("looks like seconds");
    },
  );

  it.each([
    ["2026-01-01"],
    ["2026-01-01T00:00"],
    [""],
    [null],
    [true],
    [[]],
    [{}],
    [new Date("never")],
  ])("refuses %j", (time) => {
    expect(() => fromPublicTime(time, "at")).toThrow("ISO 8601 with a zone");
  });
});

describe("a record's timestamp", () => {
  it("may look like seconds only in the copy of a stored record", () => {
    expect(() => timestampOf({}, SECONDS)).toThrow("looks like seconds");
    expect(timestampOf({ keepIdHeader: true }, SECONDS)).toBe(SECONDS);
    expect(timestampOf({ position: 0, timestamp: SECONDS }, SECONDS)).toBe(SECONDS);
  });

  it("reaches the gateway in a form that is not taken for seconds", () => {
    const sent = (timestamp: unknown) => JSON.parse(recordLine({ value: 1, timestamp })).timestamp;
    expect(() => sent(SECONDS)).toThrow("looks like seconds");
    expect(sent("2026-01-01T00:00Z")).toBe(SECONDS * 1000);
    expect(sent(new Date(SECONDS))).toBe("1970-01-21T10:53:45.600Z");
  });
});
