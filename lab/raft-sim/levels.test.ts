import { describe, expect, it } from "vitest";
import { levelOf } from "./levels.ts";

describe("the options of a simulation", () => {
  it.each([
    [{}, "core"],
    [{ level: "core" }, "core"],
    [{ level: "host" }, "host memory"],
    [{ level: "host", "log-store": true }, "host log-store"],
    [{ "log-store": true }, "host log-store"],
    [{ level: "partition" }, "partition"],
    [{ level: "archive" }, "archive"],
    [{ members: true }, "host memory --members"],
    [{ level: "partition", members: true }, "partition --members"],
  ])("name a level: %j is %s", (options, name) => {
    expect(levelOf(options).name).toBe(name);
  });

  it.each([
    { level: "cores" },
    { level: "core", "log-store": true },
    { level: "partition", "log-store": true },
  ])("name none: %j", (options) => {
    expect(() => levelOf(options)).toThrow(RangeError);
  });
});
