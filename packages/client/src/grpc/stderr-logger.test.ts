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
