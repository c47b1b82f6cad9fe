import { afterEach, expect, it, vi } from "vitest";
import { isReleaseTested, LAST_RELEASE, RELEASES, releasedProgram } from "./releases.ts";

const VERSIONS = RELEASES.map(({ version }) => version);

afterEach(() => {
  vi.unstubAllEnvs();
});

it("tests the newest release, and builds no other", () => {
  vi.stubEnv("STRATALOG_REQUIRE", "release");
  vi.stubEnv("STRATALOG_SKIPS", undefined);
  expect(VERSIONS.filter(isReleaseTested)).toEqual([LAST_RELEASE.version]);
  expect(releasedProgram("0.1.0", "a test")).toBeUndefined();
});

it("tests every release when the slow tests are required", () => {
  vi.stubEnv("STRATALOG_REQUIRE", "slow");
  expect(VERSIONS.filter(isReleaseTested)).toEqual(VERSIONS);
});

it("takes the outcome of a build that ran before the tests, also of a failed one", () => {
  vi.stubEnv("STRATALOG_REQUIRE", "slow,release");
  const built = { "0.2.0": { program: "strata.js" }, "0.3.0": { reason: "no history" } };
  vi.stubEnv("TEST_RELEASES", JSON.stringify(built));
  expect(releasedProgram("0.2.0", "a test")).toBe("strata.js");
  expect(() => releasedProgram("0.3.0", "a test")).toThrow("no history");
});
