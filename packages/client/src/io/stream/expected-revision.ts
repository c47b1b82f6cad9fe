import { CodedError } from "@stratalog/base";
import type { Revision } from "./stream-types.ts";

/** A condition on an entity's revision; undefined for none. */
export type Expected = number | "none" | "some" | undefined;

/** Whether an entity at a revision meets a condition. */
export function meets(revision: Revision, expected: Expected): boolean {
  if (expected === undefined) return true;
  if (revision === "none") return expected === "none";
  return expected === "some" || expected === Number(revision);
}

/** The error that a broker would give for an unmet condition. */
export function conflictError(revision: Revision, expected: Expected): CodedError {
  const actualRevision = revision === "none" ? revision : Number(revision);
  const message = `the entity is at revision ${revision}, but ${expected} was expected`;
  return new CodedError("WRONG_EXPECTED_REVISION", message, { details: { actualRevision } });
}

/** Whether an append was refused for its condition, and has certainly stored nothing. */
export function isConflict(error: unknown): error is CodedError {
  return CodedError.is(error) && error.code === "WRONG_EXPECTED_REVISION" && !error.outcomeUnknown;
}
