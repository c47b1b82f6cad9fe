import { expect, it, vi } from "vitest";
import { stderrLogger } from "./stderr-logger.ts";

it("the default logger writes a stack below its message", () => {
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  stderrLogger.warn({ queue: "mail" }, "plain");
  stderrLogger.warn({ stack: "Error: no\n    at send" }, "failed");
  expect(write.mock.calls).toEqual([
    ["stratalog: plain\n"],
    ["stratalog: failed\n  Error: no\n      at send\n"],
  ]);
});

it("the default logger escapes control characters", () => {
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  stderrLogger.warn({ stack: "Error: \x1b[2J\r\n    at send" }, "failed: \x1b[2J");
  expect(write.mock.calls).toEqual([
    ["stratalog: failed: \\u001b[2J\n  Error: \\u001b[2J\\u000d\n      at send\n"],
  ]);
});
