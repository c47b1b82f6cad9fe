import { CodedError, type ErrorCode, type ErrorDetails } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { errorLine } from "./error-line.ts";
import { formatCount, formatCounted, formatDuration, formatRate, progressBar } from "./figures.ts";
import { formatTable } from "./table.ts";

describe("formatTable", () => {
  it("aligns columns under their headings, numbers to the right, without trailing blanks", () => {
    const rows = [
      ["orders", 12],
      ["a", 3],
    ];
    expect(formatTable(["topic", "partitions"], rows)).toBe(
      "TOPIC   PARTITIONS\norders          12\na                3",
    );
    expect(formatTable(["topic"], [])).toBe("TOPIC");
  });

  it("aligns all rows of a long table", () => {
    // With a time for each that grows with their number this would take minutes.
    const rows = Array.from({ length: 30_000 }, (_, number) => [`topic-${number}`, 1]);
    const lines = formatTable(["topic", "partitions"], rows).split("\n");
    expect(lines).toHaveLength(30_001);
    expect(new Set(lines.map(({ length }) => length))).toEqual(new Set([23]));
  });
});

describe("errorLine", () => {
  it("has code, reason and advice in one line", () => {
    const line = errorLine(new CodedError("UNKNOWN_TOPIC_OR_PARTITION", 'no topic "x"'));
    expect(line).toBe(
      'strata: UNKNOWN_TOPIC_OR_PARTITION: no topic "x" (`strata topic list` shows the topics)',
    );
  });

  it("takes its advice from the details, never from the words of the message", () => {
    const line = (code: ErrorCode, details: ErrorDetails): string =>
      errorLine(new CodedError(code, "its certificate is not trusted", { details }));
    expect(line("BROKER_NOT_AVAILABLE", {})).toContain("(start a cluster with `strata dev`,");
    expect(line("BROKER_NOT_AVAILABLE", { subcode: "untrusted-certificate" })).toContain(
      "--tls-ca",
    );
    expect(line("BROKER_NOT_AVAILABLE", { subcode: "hung-up" })).toContain("(add --tls if");
    expect(line("INVALID_REQUEST", { subcode: "setting-missing" })).toContain("topic alter");
    expect(line("ACCESS_DENIED", { user: "anonymous" })).toContain("with --user or --token-file");
    expect(line("ACCESS_DENIED", { user: "shop" })).toContain("`strata access grant`");
  });

  it("advises on names of settings only for a setting of a broker, and once", () => {
    const line = (message: string, details: ErrorDetails): string =>
      errorLine(new CodedError("INVALID_CONFIG", message, { details }));
    const ofSetting = { subcode: "broker-setting" };
    expect(line("node.id is missing", ofSetting)).toContain("--settings` lists");
    expect(line('broker a: write "host:port"', {})).toBe(
      'strata: INVALID_CONFIG: broker a: write "host:port"',
    );
    const told = "unknown configuration key x; see `strata broker --settings`";
    expect(line(told, ofSetting)).toBe(`strata: INVALID_CONFIG: ${told}`);
  });

  it("shows where a bug came from", () => {
    expect(errorLine(new TypeError("x is not a function"))).toMatch(
      /INTERNAL: TypeError[^]*\.test\.ts/,
    );
  });
});

describe("figures", () => {
  it("are short", () => {
    expect(formatCount(1234567)).toBe("1,234,567");
    expect([0, 1, 1200].map((count) => formatCounted(count, "record"))).toEqual([
      "0 records",
      "1 record",
      "1,200 records",
    ]);
    expect(formatDuration(850.4)).toBe("850 ms");
    expect(formatDuration(1249)).toBe("1.2 s");
    expect(formatRate(100_000, 500)).toBe("200,000/s");
  });

  it("draw the progress", () => {
    expect(progressBar(500, 2000)).toBe("[########......................]  25%  500 of 2,000");
    expect(progressBar(9, 9)).toBe(`[${"#".repeat(30)}] 100%  9 of 9`);
  });
});
