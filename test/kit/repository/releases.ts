import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import type { connect, Stratalog } from "@stratalog/client";
import {
  BUILD_MS_MAX,
  buildOutcome,
  RELEASE_SCRIPT,
  testedVersions,
} from "../../../scripts/tests/tested-releases.mjs";
import { canRun, isRequired, repositoryRoot } from "../skips.ts";

/** A release that every build upgrades from. */
export interface Release {
  readonly version: string;
  /** Its highest feature level. */
  readonly level: number;
  readonly commit: string;
}

/** The releases whose programs keep working, the oldest first. */
export const RELEASES: readonly Release[] = JSON.parse(
  readFileSync(join(repositoryRoot, "scripts", "releases.json"), "utf8"),
);

/** The newest release. */
export const LAST_RELEASE: Release = RELEASES.at(-1)!;

/** Whether this run tests against a release. If not, those tests are noted as skipped. */
export function isReleaseTested(version: string): boolean {
  return canRun({
    need: "slow",
    isMet: testedVersions(isRequired("slow")).includes(version),
    name: `the tests against release ${version}`,
    reason: "not the newest release: `npm run test:all -- upgrades` runs them",
  });
}

/**
 * `strata` of a release, made and built on the first call. It is undefined if this run does not test
 * that release. If it cannot be built, the tests called `name` are noted as skipped.
 */
export function releasedProgram(version: string, name: string): string | undefined {
  if (!isReleaseTested(version)) return undefined;
  // The system tier has built its releases before its first test.
  const built = JSON.parse(process.env["TEST_RELEASES"] ?? "{}");
  const { program, reason = "" } = built[version] ?? build(version);
  return canRun({ need: "release", isMet: program !== undefined, name, reason })
    ? program
    : undefined;
}

function build(version: string): ReturnType<typeof buildOutcome> {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [RELEASE_SCRIPT, version], {
    encoding: "utf8",
    timeout: BUILD_MS_MAX,
  });
  if (error !== undefined) throw new Error(`release ${version} was not built`, { cause: error });
  return buildOutcome(status, stderr + stdout);
}

/** A client of the SDK that was released together with a `strata`. */
export function releasedClient(program: string, brokers: string[]): Stratalog {
  const bundle = join(dirname(program), "../../client/lib/index.cjs");
  const sdk: { connect: typeof connect } = createRequire(import.meta.url)(bundle);
  return sdk.connect({ brokers, requestTimeoutMs: DEADLINES.requestMs });
}
