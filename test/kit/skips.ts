import { appendFileSync, existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { type NEEDS, requiredNeeds, unknownNeedError } from "../../scripts/tests/needs.mjs";

/** What a test may need that a fresh clone on a bare machine does not have. */
export type Need = (typeof NEEDS)[number];

/** A requirement of some tests, and how to say that they did not run. */
export interface Requirement {
  readonly need: Need;
  /** Whether it is there. */
  readonly isMet: boolean;
  /** What is skipped without it. */
  readonly name: string;
  /** Why, for the table at the end of `npm test`. */
  readonly reason: string;
}

/**
 * Whether tests with this requirement can run: `describe.skipIf(!canRun({...}))`. A requirement
 * that is not met is noted for the table of skips; it is an error when `STRATALOG_REQUIRE` names
 * it.
 */
export function canRun(requirement: Requirement): boolean {
  const { need, isMet, name, reason } = requirement;
  if (isMet) return true;
  if (isRequired(need)) {
    throw new Error(`${name} cannot be skipped (STRATALOG_REQUIRE has ${need}): ${reason}`);
  }
  const path = process.env["STRATALOG_SKIPS"];
  if (path !== undefined) appendFileSync(path, `${JSON.stringify({ name, reason })}\n`);
  return false;
}

/** Whether `STRATALOG_REQUIRE` names a need: tests that take minutes run only then ("slow"). */
export function isRequired(need: Need): boolean {
  const value = process.env["STRATALOG_REQUIRE"];
  const error = unknownNeedError(value);
  if (error !== undefined) throw new Error(error);
  return requiredNeeds(value).includes(need);
}

const repository = fileURLToPath(new URL("../..", import.meta.url));

/** Root of the repository, with a slash at its end. */
export const repositoryRoot: string = repository;

/** The folder of other projects' test data that a variable names, if it exists. */
export function outsideFolder(
  variable: "TEST_HISTORIES" | "TEST_KAFKA_MESSAGES" | "TEST_RAFT_VECTORS",
): string | undefined {
  const path = process.env[variable];
  return path !== undefined && existsSync(path) ? resolve(path) : undefined;
}
