import { CodedError, decodeUtf8 } from "@stratalog/base";
import { fromPublicOffset } from "../core/public-offset.ts";
import type { Revision } from "./stream-types.ts";

/**
 * A condition on an entity. A number is the revision that it must have. With "none" it must have no
 * events, and with "some" at least one. Undefined allows any state.
 */
export type Expected = number | "none" | "some" | undefined;

/** The offset of the last event at a revision, or -1. Throws INVALID_REQUEST, which names `what`. */
export function lastOffsetAt(revision: Revision | number, what = "revision"): number {
  return revision === "none" ? -1 : fromPublicOffset(revision, what);
}

/** Whether an entity at a revision meets a condition. */
export function meets(revision: Revision | number, expected: Expected): boolean {
  if (expected === undefined) return true;
  if (revision === "none") return expected === "none";
  return expected === "some" || expected === Number(revision);
}

/** The stricter of two conditions. Throws WRONG_EXPECTED_REVISION if they exclude each other. */
export function stricterOf(one: Expected, other: Expected, key: Uint8Array): Expected {
  if (one === undefined) return other;
  if (other === undefined) return one;
  if (one === "some" && other !== "none") return other;
  if (one !== "some" && meets(one, other)) return one;
  throw conflictError(one, other, key);
}

/** The error that a broker would give for an unmet condition. */
export function conflictError(
  actual: Revision | number | "some",
  expected: Expected,
  keyBytes: Uint8Array,
): CodedError {
  const key = decodeUtf8(keyBytes);
  const actualRevision = typeof actual === "bigint" ? Number(actual) : actual;
  const details = { key, expectedRevision: expected ?? "any", actualRevision };
  const found = actual === "some" ? "exists" : `is at revision ${actual}`;
  const message = `the entity ${found}, but revision ${expected} was expected`;
  return new CodedError("WRONG_EXPECTED_REVISION", message, { details });
}

/** The conflict of a command whose state cannot be folded again, because its events are gone. */
export function deletedMeanwhileError(): CodedError {
  const message = "the entity was deleted during the update";
  return new CodedError("WRONG_EXPECTED_REVISION", message, { details: { deleted: true } });
}

/** Whether an error comes from `deletedMeanwhileError`. */
export function isDeletedMeanwhile(error: unknown): boolean {
  return isConflict(error) && error.details["deleted"] === true;
}

/** Whether an append was refused for its condition, and has certainly stored nothing. */
export function isConflict(error: unknown): error is CodedError {
  return CodedError.is(error) && error.code === "WRONG_EXPECTED_REVISION" && !error.outcomeUnknown;
}
