import { decodeUtf8 } from "@stratalog/base";
import type { RecordView } from "@stratalog/record-batch";
import { hexText } from "./byte-text.ts";
import type { FilterTerm } from "./filter-syntax.ts";
import { isJson, jsonContent, jsonMembers } from "./json-text.ts";

const WHOLE = /^-?\d{1,400}$/;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Whether a record meets all terms. A missing field meets none, not even `!=`. */
export function meetsFilter(record: RecordView, terms: readonly FilterTerm[]): boolean {
  return terms.every((term) => textsOf(record, term).some((text) => holds(text, term)));
}

function textsOf(record: RecordView, { field, path }: FilterTerm): readonly string[] {
  const { key, value, headers } = record;
  switch (field) {
    case "any":
      return [
        ...decoded(key),
        ...decoded(value),
        ...headers.flatMap((header) => [header.key, ...decoded(header.value)]),
      ];
    case "key":
    case "value":
      return decoded(record[field]).flatMap((text) => (path === "" ? text : fieldAt(text, path)));
    case "keyhex":
      return key === null ? [] : [hexText(key)];
    case "header":
      return headers.flatMap((header) => (header.key === path ? decoded(header.value) : []));
    case "time":
      return [String(record.timestampMs)];
    case "offset":
      return [String(record.offset)];
  }
}

function decoded(bytes: Uint8Array | null): readonly string[] {
  return bytes === null ? [] : [decodeUtf8(bytes)];
}

/** The JSON text of a field, with the quotes of a string. */
function fieldAt(text: string, path: string): readonly string[] {
  let json = isJson(text) ? text : undefined;
  for (const name of path.split(".")) json &&= jsonMembers(json).get(name);
  return json === undefined ? [] : [json];
}

function holds(found: string, { field, path, operator, operand }: FilterTerm): boolean {
  const isJsonField = (field === "key" || field === "value") && path !== "";
  const text = isJsonField ? jsonContent(found) : found;
  switch (operator) {
    case "~":
      return text.toLowerCase().includes(operand.toLowerCase());
    case "=":
    case "!=": {
      // The JSON numbers 7 and 7.0 are equal; the strings and keys 7 and 007 are not.
      const isJsonNumber = isJsonField && NUMBER.test(found);
      return (isJsonNumber ? order(text, operand) === 0 : text === operand) === (operator === "=");
    }
    case "<":
      return order(text, operand) < 0;
    case "<=":
      return order(text, operand) <= 0;
    case ">":
      return order(text, operand) > 0;
    case ">=":
      return order(text, operand) >= 0;
  }
}

/** Compares whole numbers exactly. NaN between a number and a text, which have no order. */
function order(text: string, operand: string): number {
  if (WHOLE.test(text) && WHOLE.test(operand)) return Number(BigInt(text) - BigInt(operand));
  if (text === operand) return 0;
  if (NUMBER.test(operand)) return NUMBER.test(text) ? Number(text) - Number(operand) : Number.NaN;
  return text < operand ? -1 : 1;
}
