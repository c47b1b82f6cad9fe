// The earlier releases that a run tests against, and their builds.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tools.mjs";

export const RELEASE_SCRIPT = join(root, "scripts", "release.mjs");
/** Less than a file may be silent, so that a file which builds a release reports the cause itself. */
export const BUILD_MS_MAX = 9 * 60_000;

/**
 * The system tier takes only the newest release, so that it does not grow with each one.
 * @param {boolean} takesAll
 * @returns {string[]}
 */
export function testedVersions(takesAll) {
  const releases = JSON.parse(readFileSync(join(root, "scripts", "releases.json"), "utf8"));
  return (takesAll ? releases : releases.slice(-1)).map(({ version }) => version);
}

/**
 * What `RELEASE_SCRIPT` has answered: the path of `strata`, or why there is none.
 * @returns {{ program?: string, reason?: string }}
 */
export function buildOutcome(code, output) {
  const lines = output.trim().split("\n");
  return code === 0 ? { program: lines.at(-1) } : { reason: lines[0] };
}
