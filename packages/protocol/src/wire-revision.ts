import type { ExpectedRevision } from "./gen/produce.ts";
import type { Input } from "./method.ts";
import { invalidRequest, offsetFromWire } from "./wire-number.ts";

/** Undefined stands for any revision. */
type Expected = number | "none" | "some" | undefined;

/** Decodes the condition of an append. Throws INVALID_REQUEST for an empty one. */
export function expectedFromWire(wire: ExpectedRevision | null): Expected {
  if (wire === null) return undefined;
  if (wire.revision !== undefined) return offsetFromWire(wire.revision, "the expected revision");
  if (wire.none === true) return "none";
  if (wire.some === true) return "some";
  throw invalidRequest("an expected revision needs a revision, none: true or some: true");
}

/** Encodes the condition of an append. */
export function expectedToWire(expected: Expected): Input<ExpectedRevision> | undefined {
  if (expected === undefined) return undefined;
  return typeof expected === "number" ? { revision: expected } : { [expected]: true };
}
