import { decodeUtf8Strict, encodeUtf8, parseExactly } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { badLine } from "./bad-line.ts";
import type { WarnOnce } from "./input-record.ts";
import { NOT_UTF8, parseJsonText, refuseList } from "./json-line.ts";

/** 7.0 and 1e3, but not 1.00000000000000001. */
const WHOLE = /^-?\d+(?:\.0+)?(?:e\+?\d+)?$/i;

/**
 * The key or message id in a field of a JSON line, which may follow a schema id. A number is taken
 * as it is written, so that 1.10 and 1.1 stay two keys; a whole one in its plain form. Errors:
 * INVALID_REQUEST with the line's number.
 */
export function keyOfJson(
  line: Uint8Array,
  number: number,
  { field, role }: { readonly field: string; readonly role: "key" | "id" },
  warn: WarnOnce,
): Uint8Array {
  const json = schemaFrameOf(line)?.payload ?? line;
  const names = field.includes("\\.")
    ? field.split(/(?<!\\)\./).map((name) => name.replaceAll("\\.", "."))
    : field.split(".");
  const text = decodeUtf8Strict(json);
  if (text === undefined) throw badLine(number, NOT_UTF8);
  const parsed = parseJsonText(text, number);
  const value = fieldAt(parsed, names);
  if (value === undefined) {
    refuseList(parsed, number);
    throw badLine(number, `has no field "${field}"`);
  }
  if (typeof value === "string" || typeof value === "boolean") return encodeUtf8(String(value));
  if (typeof value !== "number") {
    throw badLine(number, `has a "${field}" that is neither a string nor a number`);
  }
  // Most keys are plain whole numbers, which need no second reading.
  if (Number.isSafeInteger(value) && !text.includes(`${value}.`)) return encodeUtf8(String(value));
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
  return encodeUtf8(key);
}

/** The field at a path. Where nothing is nested under a name, the dot is part of the name. */
function fieldAt(json: unknown, names: readonly string[]): unknown {
  if (names.length === 0) return json;
  if (typeof json !== "object" || json === null) return undefined;
  for (let count = 1; count <= names.length; count++) {
    const name = names.slice(0, count).join(".");
    if (!Object.hasOwn(json, name)) continue;
    const found = fieldAt(Reflect.get(json, name), names.slice(count));
    if (found !== undefined) return found;
  }
  return undefined;
}
