import { CodedError } from "@stratalog/base";
import { forbid, guard, guardSpelling, warn } from "../core/options/mistakes.ts";
import { checkOptions, type OptionSet } from "../core/options/option-check.ts";
import { aText, checkedLater, flag } from "../core/options/option-kind.ts";
import { conditionWords, ID_WORDS } from "../core/options/write-words.ts";

/** What the check of a producer's records keeps and uses. */
export interface FieldCheck {
  /** Records whose field names are still to be checked; the check costs as much as the encoding. */
  checksLeft: number;
  /** Logs a text once, however often it is called with it. */
  readonly warn: (text: string) => void;
}

type Fields = Readonly<Partial<Record<"key" | "value" | "id", unknown>>>;

/** Advice for the words that only a job has. */
export const FOR_JOBS = "add the job with queue.add, or send it with jobHeaders";

/** Words that no call of a producer may ignore, wherever they stand. */
export const NOT_FOR_PRODUCERS = {
  ...conditionWords(
    "for a key's revision use stream.append(key, events, { expected }), and for a partition's end producer.append({ expectedOffset })",
  ),
  delayMs: FOR_JOBS,
};

/** Fields of a record, with the names that other clients use for them. */
const RECORD_FIELDS: OptionSet = {
  owner: "a record",
  code: "INVALID_REQUEST",
  rules: {
    topic: { kind: aText },
    key: { kind: checkedLater("anything") },
    value: { kind: checkedLater("anything") },
    headers: { kind: checkedLater("an object or a list") },
    timestamp: { kind: checkedLater("milliseconds or a Date") },
    id: { kind: checkedLater("a string") },
    partition: { kind: checkedLater("a number") },
    keepIdHeader: { kind: flag },
  },
  refusesDryRun: true,
  mistakes: {
    // Records are often spread from objects that have a priority of their own.
    ...warn({ priority: FOR_JOBS }),
    ...forbid({ ...NOT_FOR_PRODUCERS, id: ID_WORDS }, { delayMs: 0 }),
    ...guardSpelling("topic", "key", "headers", "timestamp", "id", "partition"),
    ...guard({
      value: ["payload", "data"],
      messages: "send one record, or several with sendBatch({ topic, records })",
      records: "use sendBatch to send several records",
    }),
  },
};

const REFUSED_NAMES = new Set([
  ...Object.keys(NOT_FOR_PRODUCERS),
  ...ID_WORDS,
  "dryRun",
  "validateOnly",
]);

/**
 * Refuses a record that would be stored in another way than it asks for: as a deletion because its
 * value is missing, or without its condition or id. Only the first records get the whole check.
 */
export function checkFields(record: Fields, check: FieldCheck): void {
  if (check.checksLeft > 0 || record.value === undefined) return checkAll(record, check);
  for (const name in record) {
    if (name === "topic" || name === "key" || name === "value" || name === "id") continue;
    if (!REFUSED_NAMES.has(name)) continue;
    checkOptions(RECORD_FIELDS, { id: record.id, [name]: Reflect.get(record, name) as unknown });
  }
}

function checkAll(record: Fields, check: FieldCheck): void {
  check.checksLeft -= 1;
  const { warnings } = checkOptions(RECORD_FIELDS, record);
  if (record.value === undefined) checkDeletion(record, warnings[0]?.option, check);
  for (const { text } of warnings) check.warn(text);
  if (record.key === undefined && "key" in record) {
    check.warn(
      "a record's key is undefined, so it is sent without a key: leave the key out, or pass null",
    );
  }
  if (record.id === undefined && "id" in record) {
    check.warn("a record's id is undefined, so the record is not deduplicated");
  }
}

/** Refuses a value that is undefined, or missing beside a field that may be meant as it. */
function checkDeletion(record: Fields, unknownField: string | undefined, check: FieldCheck): void {
  if ("value" in record || unknownField !== undefined) {
    const beside = unknownField === undefined ? "" : `, only "${unknownField}"`;
    const message = `the record has no value${beside}: set value, or pass null for a tombstone`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  check.warn(
    "a record has no value, so it is sent as a tombstone: write value: null if you mean that",
  );
}
