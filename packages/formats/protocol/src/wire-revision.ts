import type { BatchAppend, ExpectedRevision } from "./gen/produce.ts";
import type { Input } from "./method.ts";
import { checkCount, invalidRequest, offsetFromWire } from "./wire-number.ts";

/** Undefined stands for any revision. */
type Expected = number | "none" | "some" | undefined;

const CONDITIONS = { name: "conditions", min: 1, max: 10_000 };

/** Decodes a batch's one condition, or its list of them. Throws INVALID_REQUEST. */
export function conditionsFromWire({ expectedRevision, conditions }: BatchAppend): {
  readonly expected?: Expected;
  readonly conditions?: readonly { key: Uint8Array; expected: NonNullable<Expected> }[];
} {
  if (expectedRevision?.listed !== true) {
    if (conditions.length === 0) return { expected: expectedFromWire(expectedRevision) };
    throw invalidRequest("conditions need listed: true in expected_revision");
  }
  checkCount(conditions, CONDITIONS);
  return {
    conditions: conditions.map(({ key, expected: wire }) => {
      const expected = expectedFromWire(wire);
      if (expected === undefined) throw invalidRequest("a condition needs an expected revision");
      return { key, expected };
    }),
  };
}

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
