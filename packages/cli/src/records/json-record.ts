import {
  decodeUtf8,
  looksLikeSeconds,
  nearestName,
  type Shape,
  ShapeError,
  shape,
} from "@stratalog/base";
import { badLine } from "./bad-line.ts";
import type { InputRecord, WarnOnce } from "./input-record.ts";
import { parseJsonLine } from "./json-line.ts";
import { isLikelyTime, unitText } from "./time-text.ts";

/** Both alphabets of RFC 4648. */
const BASE64 = /^[\w+/-]*={0,2}$/;
const FIELDS = ["topic", "partition", "offset", "timestamp", "key", "value", "headers"];
const HEADER_FIELDS = ["key", "value"];
/** The names in the dumps of kcat. */
const OTHER_NAMES = new Map([
  ["payload", "value"],
  ["ts", "timestamp"],
]);

/** Bytes as `recordAsJson` writes them: null, a string, or base64 in an object. */
const bytes: Shape<Uint8Array | null> = {
  read(value, path) {
    if (value === null) return null;
    // Small Buffers share their memory, which is several times as fast as `encodeUtf8`.
    if (typeof value === "string") return Buffer.from(value);
    const given = fieldOf(value, "base64");
    // Encoders break long texts into lines.
    const base64 = typeof given === "string" ? given.replaceAll(/[\r\n]/g, "") : given;
    // A single digit after the last group of four holds no byte, and would be dropped.
    const isBase64 =
      typeof base64 === "string" &&
      BASE64.test(base64) &&
      base64.replace(/=+$/, "").length % 4 !== 1;
    if (isBase64) return Buffer.from(base64, "base64");
    throw new ShapeError(`${path}: expected a string, null, or {"base64": "..."}`);
  },
};
const optionalBytes = shape.optional(bytes);
/** JSON without bytes beside it stays null until a schema has encoded it. */
const keyOrValue: typeof optionalBytes = {
  ...optionalBytes,
  read: (value, path) =>
    hasJson(value) && fieldOf(value, "base64") === undefined
      ? null
      : optionalBytes.read(value, path),
};

const LINE = shape.object({
  key: keyOrValue,
  value: keyOrValue,
  headers: shape.optional(shape.list(shape.object({ key: shape.text, value: optionalBytes }))),
  // −1 marks a record without a timestamp.
  timestamp: shape.optional(shape.integer(-1)),
});

/**
 * Parses a line that `--json` of consume, replay or export printed. Its offset is ignored, and an
 * unknown field is refused. Errors: INVALID_REQUEST with the line's number.
 */
export function parseJsonRecord(line: Uint8Array, number: number, warn: WarnOnce): InputRecord {
  const json = parseJsonLine(line, number);
  refuseUnknown(json, "the field", FIELDS, number);
  const listed = fieldOf(json, "headers");
  for (const header of Array.isArray(listed) ? listed : []) {
    refuseUnknown(header, "a header with the field", HEADER_FIELDS, number);
  }
  const { key, value, headers = [], timestamp } = readRecord(json, number);
  // A line with an offset is the copy of a stored record, which may have any timestamp.
  if (
    timestamp !== undefined &&
    !isLikelyTime(timestamp) &&
    fieldOf(json, "offset") === undefined
  ) {
    if (looksLikeSeconds(timestamp)) {
      throw badLine(
        number,
        `has the timestamp ${timestamp}, which looks like seconds; multiply it by 1000`,
      );
    }
    warn("timestamp", () => `line ${number}: the timestamp ${unitText(timestamp)}`);
  }
  return {
    key: key ?? null,
    value: value ?? null,
    headers: headers.map((each) => ({ key: each.key, value: each.value ?? null })),
    timestamp,
    origin: originOf(json, number),
    lineWithJson:
      hasJson(fieldOf(json, "key")) || hasJson(fieldOf(json, "value"))
        ? decodeUtf8(line)
        : undefined,
  };
}

function hasJson(part: unknown): boolean {
  return fieldOf(part, "json") !== undefined;
}

function readRecord(json: unknown, number: number): ReturnType<typeof LINE.read> {
  // The record would be a tombstone and delete its key.
  if (isObject(json) && !Object.hasOwn(json, "value"))
    throw badLine(number, 'has no field "value"; null deletes its key');
  try {
    return LINE.read(json, "");
  } catch (error) {
    if (error instanceof ShapeError)
      throw badLine(number, `is not a valid record: ${error.message}`);
    throw error;
  }
}

function originOf(json: unknown, number: number): InputRecord["origin"] {
  const partition = fieldOf(json, "partition");
  if (partition === undefined || partition === null) return undefined;
  if (typeof partition === "number" && Number.isSafeInteger(partition) && partition >= 0) {
    const topic = fieldOf(json, "topic");
    return { topic: typeof topic === "string" ? topic : undefined, partition };
  }
  throw badLine(number, 'has a "partition" that is not a non-negative integer');
}

/** A record with a misspelled field would be stored without its key, its time or its headers. */
function refuseUnknown(json: unknown, what: string, known: readonly string[], line: number): void {
  const name = isObject(json) ? Object.keys(json).find((one) => !known.includes(one)) : undefined;
  if (name === undefined) return;
  const meant = OTHER_NAMES.get(name) ?? nearestName(name, known);
  const hint = meant === undefined ? "remove it" : `did you mean "${meant}"?`;
  throw badLine(line, `has ${what} ${JSON.stringify(name)}, which cannot be stored; ${hint}`);
}

function isObject(json: unknown): json is object {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

function fieldOf(json: unknown, name: string): unknown {
  return isObject(json) ? (json as Readonly<Record<string, unknown>>)[name] : undefined;
}
