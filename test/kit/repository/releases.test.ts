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
});

it("tests every release when the slow tests are required", () => {
  vi.stubEnv("STRATALOG_REQUIRE", "slow");
  expect(VERSIONS.filter(isReleaseTested)).toEqual(VERSIONS);
});

it("takes the outcome of a build that ran before the tests, also of a failed one", () => {
  vi.stubEnv("STRATALOG_REQUIRE", "release");
  const { version } = LAST_RELEASE;
  vi.stubEnv("TEST_RELEASES", JSON.stringify({ [version]: { program: "strata.js" } }));
  expect(releasedProgram(version, "a test")).toBe("strata.js");
  vi.stubEnv("TEST_RELEASES", JSON.stringify({ [version]: { reason: "no history" } }));
  expect(() => releasedProgram(version, "a test")).toThrow("no history");
});
