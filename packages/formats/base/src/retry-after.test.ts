import { expect, it } from "vitest";
import { parseRetryAfterMs } from "./retry-after.ts";

it.each([
  ["120", 120_000],
  ["Tue, 01 Jan 2030 00:00:30 GMT", 30_000],
  ["Mon, 31 Dec 2029 00:00:00 GMT", undefined],
  ["0", undefined],
  ["-5", undefined],
  ["in 2031", undefined],
  ["soon GMT", undefined],
  [null, undefined],
  [undefined, undefined],
])("Retry-After: %s asks for a wait of %s ms", (header, waitMs) => {
  expect(parseRetryAfterMs(header, Date.UTC(2030, 0, 1))).toBe(waitMs);
});

it("only seconds count when the current time is unknown", () => {
  expect(parseRetryAfterMs("3", NaN)).toBe(3_000);
  expect(parseRetryAfterMs("Tue, 01 Jan 2030 00:00:30 GMT", NaN)).toBeUndefined();
});
