import { CodedError } from "@stratalog/base";
import { CONDITION_NAMES, type Mistakes, sameAdvice } from "../core/options/mistakes.ts";
import { checkUnknownName, type OptionSet, takeOptions } from "../core/options/option-check.ts";
import { aText, checkedLater, flag } from "../core/options/option-kind.ts";
import { TIME_FORMS } from "../core/public-time.ts";
import { isReadRecord, PLACE_FIELDS } from "../core/read-record.ts";

type Fields = Readonly<Partial<Record<"topic" | "value" | "keepIdHeader", unknown>>>;

/** Advice for what no call of a producer offers. */
export const NOT_FOR_PRODUCERS: Mistakes = {
  ...sameAdvice(
    CONDITION_NAMES,
    "for a key's revision use stream.append(key, events, { expected }), and for a partition's end producer.append({ expectedOffset })",
  ),
  ...sameAdvice(["delayMs", "priority"], "add the job with queue.add, or send it with jobHeaders"),
};

/** The fields of a record. */
const RECORD_FIELDS: OptionSet = {
  owner: "a record",
  code: "INVALID_REQUEST",
  rules: {
    topic: { kind: aText },
    key: { kind: checkedLater("anything") },
    value: { kind: checkedLater("anything") },
    headers: { kind: checkedLater("an object or a list") },
    timestamp: { kind: checkedLater(TIME_FORMS) },
    id: { kind: checkedLater("a string") },
    partition: { kind: checkedLater("a number") },
    // A record is sent as it was given, so none of its values can be converted.
    keepIdHeader: { kind: { allowed: flag.allowed, accepts: flag.accepts } },
  },
  mistakes: {
    ...NOT_FOR_PRODUCERS,
    ...sameAdvice(
      ["messages", "records"],
      "send several records with sendBatch({ topic, records })",
    ),
  },
};

/** Refuses a record with an unknown field. It runs for every record, so it compares only names. */
export function checkFields(record: Fields): void {
  if (typeof record !== "object" || record === null) {
    throw new CodedError("INVALID_REQUEST", "a record must be an object, such as { key, value }");
  }
  for (const name in record) {
    switch (name) {
      case "key":
      case "value":
      case "headers":
      case "timestamp":
      case "id":
      case "partition":
        break;
      case "topic":
        if (typeof record.topic !== "string") takeOptions(RECORD_FIELDS, { topic: record.topic });
        break;
      default:
        checkRareField(record, name);
    }
  }
}

function checkRareField(record: Fields, name: string): void {
  if (name === "keepIdHeader") {
    const { keepIdHeader } = record;
    if (typeof keepIdHeader !== "boolean") takeOptions(RECORD_FIELDS, { keepIdHeader });
  } else if (!PLACE_FIELDS.includes(name) || !isReadRecord(record)) {
    checkUnknownName(RECORD_FIELDS, record, name);
  } else if (!("value" in record)) {
    const message =
      "the record has no value, because a spread does not copy the key, value and headers of a " +
      "record that was read: set them, as in { topic, key: record.keyBytes, value: record.valueBytes }";
    throw new CodedError("INVALID_REQUEST", message);
  }
}

/**
 * Checks all records of a call before the first is sent. A record that names another topic or
 * partition than the call has `fixed` is refused, unless that is where it was read.
 */
export function checkRecords(
  records: unknown,
  fixed: { readonly topic: string; readonly partition?: number },
): void {
  if (!Array.isArray(records)) {
    throw new CodedError("INVALID_REQUEST", "records is missing: pass a list of records");
  }
  for (const record of records as readonly (Fields & { readonly partition?: unknown })[]) {
    checkFields(record);
    if (record.topic !== undefined) checkPlace(record, "topic", fixed.topic);
    if (fixed.partition !== undefined) checkPlace(record, "partition", fixed.partition);
  }
}

function checkPlace(record: object, name: string, fixed: string | number): void {
  const own: unknown = Reflect.get(record, name) ?? fixed;
  if (own === fixed || isReadRecord(record)) return;
  const problem = `a record has the ${name} ${String(own)}, but its call writes to ${fixed}`;
  throw new CodedError("INVALID_REQUEST", `${problem}: make one call for each ${name}`);
}

/** Refuses a record without a value, which would delete its key. */
export function checkValue(record: Fields): void {
  if (record.value !== undefined) return;
  const message = "the record has no value: set value, or pass null for a tombstone";
  throw new CodedError("INVALID_REQUEST", message);
}
