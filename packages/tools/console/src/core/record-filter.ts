import { decodeUtf8, jsonMembers } from "@stratalog/base";
import { unframed } from "./byte-content.ts";
import { hexText } from "./byte-text.ts";
import type { FilterTerm } from "./filter-syntax.ts";
import { jsonContent, jsonIn } from "./json-text.ts";
import type { DecodedRecord } from "./record-row.ts";

const WHOLE = /^-?\d{1,400}$/;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;
/** As serializers write ü, / and quotes within the strings of JSON. */
const ESCAPE = /\\(?:u[\da-fA-F]{4}|["\\/nrt])/g;

/** "unread": the record meets the other terms, and has no JSON where one asks for a field. */
export type FilterVerdict = "meets" | "fails" | "unread";

/** Whether a record meets all terms. A missing field meets none, not even `!=`. */
export function filterVerdict(
  record: DecodedRecord,
  terms: readonly FilterTerm[],
  partition: number,
): FilterVerdict {
  let verdict: FilterVerdict = "meets";
  for (const term of terms) {
    if (term.isHex === true || term.field === "keyhex") {
      if (!bytesOf(record, term).some((bytes) => bytes && bytesHold(bytes, term))) return "fails";
      continue;
    }
    if (term.meansNull === true && term.operator === "=" && bytesOf(record, term).includes(null))
      continue;
    const texts = textsOf(record, term, partition);
    if (texts === undefined) verdict = "unread";
    else if (!texts.some((text) => holds(text, term))) return "fails";
  }
  return verdict;
}

/** The stored keys, values and headers that a term is about. */
function bytesOf(
  { key, value, headers }: DecodedRecord,
  { field, path }: FilterTerm,
): readonly (Uint8Array | null)[] {
  if (field === "any") return [key, value, ...headers.map((header) => header.value)];
  if (field !== "header") return [field === "value" ? value : key];
  return headers.filter((header) => header.key === path).map((header) => header.value);
}

function bytesHold(bytes: Uint8Array, term: FilterTerm): boolean {
  const { operator, isHex } = term;
  // With a space after each byte, a part cannot begin within a byte, and no text is a number.
  const spaced = (hex: string): string => hex.toLowerCase().replace(/../g, "$& ");
  const hexTerm = { ...term, operand: spaced(term.operand) };
  // A list shows the bytes that follow a schema id.
  const forms = isHex === true ? [unframed(bytes).payload, bytes] : [bytes];
  const results = forms.map((form) => holds(spaced(hexText(form)), hexTerm));
  return operator === "!=" ? !results.includes(false) : results.includes(true);
}

/** The texts that a term is compared with; undefined when their bytes cannot be read. */
function textsOf(
  record: DecodedRecord,
  term: FilterTerm,
  partition: number,
): readonly string[] | undefined {
  const { headers } = record;
  const { field, path, operator } = term;
  switch (field) {
    case "any":
      return [
        ...partText(record, "key"),
        ...partText(record, "value"),
        ...headers.flatMap((header) => [header.key, ...decoded(header.value)]),
      ].flatMap(spellingsOf);
    case "key":
    case "value": {
      const [text] = partText(record, field);
      if (text === undefined) return [];
      // A key whose schema is a string is typed without its quotes.
      if (path === "" && record.decoded?.[field]?.json?.startsWith('"')) return [jsonContent(text)];
      if (path === "") return operator === "~" ? spellingsOf(text) : [text];
      const json = jsonIn(text);
      return json === undefined ? undefined : fieldAt(json, path.split("."));
    }
    case "keyhex":
      return [];
    case "partition":
      return [String(partition)];
    case "header":
      return headers.flatMap((header) => (header.key === path ? decoded(header.value) : []));
    case "time":
      return [String(record.timestampMs)];
    case "offset":
      return [String(record.offset)];
  }
}

function partText(record: DecodedRecord, part: "key" | "value"): readonly string[] {
  const json = record.decoded?.[part]?.json;
  return json === undefined ? decoded(record[part]) : [json];
}

function decoded(bytes: Uint8Array | null): readonly string[] {
  if (bytes === null) return [];
  const { payload, mayBeText } = unframed(bytes);
  return [decodeUtf8(mayBeText ? payload : bytes)];
}

/** A text as it is stored, and as one would type it. */
function spellingsOf(text: string): readonly string[] {
  if (!text.includes("\\")) return [text];
  return [text, text.replace(ESCAPE, (escape) => jsonContent(`"${escape}"`))];
}

/**
 * The JSON text of a field, with the quotes of a string. A path also leads into JSON that is stored
 * as a string. Where nothing is nested under a name, the dot is part of the name.
 */
function fieldAt(json: string, names: readonly string[]): readonly string[] {
  if (names.length === 0) return [json];
  const members = jsonMembers(json.startsWith('"') ? (jsonIn(jsonContent(json)) ?? "") : json);
  for (let count = 1; count <= names.length; count++) {
    const member = members.get(names.slice(0, count).join("."));
    const found = member === undefined ? [] : fieldAt(member, names.slice(count));
    if (found.length > 0) return found;
  }
  return [];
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
