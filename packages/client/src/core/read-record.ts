import { CodedError, isoTextOf, looksLikeSeconds } from "@stratalog/base";
import { checkUnknownName, knownFields, type OptionSet } from "./options/option-check.ts";

/** The fields in which a record that a reader gave says where it was read. */
export const PLACE_FIELDS: readonly string[] = ["topic", "position", "offset"];

/**
 * Whether a record to write is one that a reader gave, or was spread from one. Its `PLACE_FIELDS`
 * ask for nothing, so they do not get it refused.
 */
export function isReadRecord(record: object): boolean {
  const { position, offset } = record as Readonly<Record<string, unknown>>;
  return "timestamp" in record && (typeof position === "number" || typeof offset === "bigint");
}

/** A copy of a record or job to write, without its `PLACE_FIELDS`. Throws for an unknown field. */
export function fieldsToWrite<Given>(set: OptionSet, given: Given): Given {
  if (typeof given !== "object" || given === null) {
    throw new CodedError(set.code, `${set.owner}: expected an object, such as { value }`);
  }
  const wasRead = isReadRecord(given);
  for (const name in given) {
    if (Object.hasOwn(set.rules, name) || (wasRead && PLACE_FIELDS.includes(name))) continue;
    checkUnknownName(set, given, name);
  }
  const fields = knownFields(set, given) as { timestamp?: unknown };
  const { timestamp } = fields;
  // Without its place, the copy no longer shows that this number is a stored timestamp.
  if (wasRead && typeof timestamp === "number" && looksLikeSeconds(timestamp)) {
    fields.timestamp = isoTextOf(timestamp);
  }
  return fields as Given;
}
