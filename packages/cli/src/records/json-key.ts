import { decodeUtf8Strict, parseExactly } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { badLine } from "./bad-line.ts";
import type { WarnOnce } from "./input-record.ts";
import { NOT_UTF8, parseJsonText, refuseList } from "./json-line.ts";

/** 7.0 and 1e3, but not 1.00000000000000001. */
const WHOLE = /^-?\d+(?:\.0+)?(?:e\+?\d+)?$/i;

/** A field of JSON lines that is the key, the message id or the timestamp. */
export interface KeyField {
  readonly field: string;
  readonly role: "key" | "id" | "time";
  /** The parts of `field` between its dots. */
  readonly names: readonly string[];
}

interface KeyedLine {
  readonly number: number;
  readonly text: string;
  readonly parsed: unknown;
}

/** Reads the path in `field`, where `\.` is a dot within a name. */
export function keyFieldOf(field: string, role: KeyField["role"]): KeyField {
  const names = field.split(/(?<!\\)\./).map((name) => name.replaceAll("\\.", "."));
  return { field, role, names };
}

/** Parses a line of JSON, which may follow a schema id. Errors: INVALID_REQUEST with the line's number. */
export function parseKeyedLine(line: Uint8Array, number: number): KeyedLine {
  const json = schemaFrameOf(line)?.payload ?? line;
  const text = decodeUtf8Strict(json);
  if (text === undefined) throw badLine(number, NOT_UTF8);
  return { number, text, parsed: parseJsonText(text, number) };
}

/** The value of a field that a line must have. Errors: INVALID_REQUEST with the line's number. */
export function fieldIn({ number, parsed }: KeyedLine, { field, names }: KeyField): unknown {
  const value = fieldAt(parsed, names);
  if (value !== undefined) return value;
  refuseList(parsed, number);
  throw badLine(number, `has no field "${field}"`);
}

/**
 * The key or message id in a field of a line. A number is taken as it is written, so that 1.10 and
 * 1.1 stay two keys; a whole one in its plain form. Errors: INVALID_REQUEST with the line's number.
 */
export function keyOfJson(line: KeyedLine, wanted: KeyField, warn: WarnOnce): string {
  const { number, text } = line;
  const { field, role, names } = wanted;
  const value = fieldIn(line, wanted);
  if (typeof value === "string" || typeof value === "boolean") return String(value);
  if (typeof value !== "number") {
    throw badLine(number, `has a "${field}" that is neither a string nor a number`);
  }
  // Most keys are plain whole numbers, which need no second reading.
  if (Number.isSafeInteger(value) && !text.includes(`${value}.`)) return String(value);
  const written = String(
    fieldAt(
      parseExactly(text, () => true),
      names,
    ),
  );
  const key = Number.isSafeInteger(value) && WHOLE.test(written) ? String(value) : written;
  if (written !== String(value) && /[.e]/i.test(written)) {
    const other = key === written ? String(value) : written;
    warn(
      "number",
      () => `line ${number}: the number ${written} gives the ${role} "${key}", not "${other}"`,
    );
  }
  return key;
}

/** The field at a path. Where nothing is nested under a name, the dot is part of the name. */
function fieldAt(json: unknown, names: readonly string[], from = 0): unknown {
  if (from === names.length) return json;
  if (typeof json !== "object" || json === null) return undefined;
  let name = "";
  for (let at = from; at < names.length; at++) {
    name = at === from ? (names[at] ?? "") : `${name}.${names[at]}`;
    if (!Object.hasOwn(json, name)) continue;
    const found = fieldAt(Reflect.get(json, name), names, at + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}
