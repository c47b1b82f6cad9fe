import { CodedError } from "./coded-error.ts";
import type { JsonRefusal } from "./json-shape.ts";

/**
 * Error for undamaged data of a later release. Never STORAGE_DAMAGED: a damaged replica is
 * replaced, but this one only needs the later release.
 */
export function laterRelease(what: string): CodedError {
  return new CodedError(
    "UNSUPPORTED_VERSION",
    `${what} was written by a later release and is not damaged: start that release, or a newer one`,
  );
}

/**
 * Whether a read has failed on a damaged range that its replica expects to repair. Unlike after any
 * other STORAGE_DAMAGED of its log, the replica goes on.
 */
export function isRepairableDamage(error: unknown): boolean {
  return CodedError.is(error) && error.details["isRepairable"] === true;
}

/** Error for unreadable stored data: a later release wrote it, or it is damaged. */
export function unreadable(what: string, { reason, isLater }: JsonRefusal): CodedError {
  if (isLater === true) return laterRelease(`${what} (${reason})`);
  return new CodedError("STORAGE_DAMAGED", `${what} is damaged: ${reason}`);
}
