import { describe, expect, it } from "vitest";
import { measureOf, settingInWords, unitAdvice, withoutUnit } from "./amounts.ts";

describe("a setting's value", () => {
  it.each([
    ["retention.ms", "30d", "2592000000", "30 days"],
    ["retention.ms", "30D", "2592000000", "30 days"],
    ["retention.ms", "1w", "604800000", "7 days"],
    ["retention.ms", "1y", "31536000000", "365 days"],
    ["retention.bytes", "10Gi", "10737418240", "10 GiB"],
    ["retention.ms", "30", "30", "30 ms"],
    ["retention.ms", "0s", "0", "0 ms"],
    ["retention.ms", " 1 day ", "86400000", "1 day"],
    ["retention.ms", "604800", "604800", "about 10.1 minutes"],
    ["retention.ms", "-1", "-1", "unlimited"],
    ["local.retention.ms", "-2", "-2", "-2"],
    ["segment.ms", "9223372036854775807", "9223372036854775807", "unlimited"],
    ["lockMs", "1.1h", "3960000", "1.1 hours"],
    ["retention.bytes", "10GiB", "10737418240", "10 GiB"],
    ["retention.bytes", "10GB", "10000000000", "10 GB"],
    ["repair.bytes.per.second", "1.5MiB/s", "1572864", "1.5 MiB/s"],
    ["rack", "1d", "1d", "1d"],
  ])("%s=%s is sent as %s and shown as %s", (name, typed, sent, shown) => {
    expect(withoutUnit(name, typed)).toBe(sent);
    expect(settingInWords(name, sent)).toBe(shown);
    expect(unitAdvice(measureOf(name), typed)).toBe("");
  });

  it.each([
    ...["6M", "6mo", "1h30m", "0.4ms", "1,5d", "1GiB", "999999999999d"].map(
      (text) => ["retention.ms", text] as const,
    ),
    ...["10G", "10Mb", "10m", "1.000MB", "1MB/s"].map((text) => ["retention.bytes", text] as const),
  ])("%s=%s is not guessed", (name, typed) => {
    expect(withoutUnit(name, typed)).toBe(typed);
    expect(unitAdvice(measureOf(name), typed)).toContain("takes");
  });
});
