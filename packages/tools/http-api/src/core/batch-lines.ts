import {
  assert,
  CodedError,
  decodeBase64,
  decodeUtf8Strict,
  encodeUtf8,
  type JsonMember,
  messageOf,
  present,
  walkJson,
} from "@stratalog/base";
import { isJsonObject } from "@stratalog/schemas";
import type { z } from "zod";
import { BATCH_LINES, LINE_HEADER } from "./inputs.ts";
import { GATEWAY_LIMITS } from "./limits.ts";
import { checkedInput, unknownName } from "./match-route.ts";
import { badRequest } from "./problem.ts";
import type { HeaderToSend } from "./request-headers.ts";

const ENCODED_FIELDS = [
  "key",
  "keyBase64",
  "value",
  "text",
  "base64",
  "deleted",
  "headers",
] as const;

type LineKind = keyof typeof BATCH_LINES;
type AnyLine = z.infer<typeof BATCH_LINES.record>;
type Fields = Readonly<Record<string, unknown>>;
type EncodedField = (typeof ENCODED_FIELDS)[number];

/** A line with its key, value and headers as the SDK takes them, and its other fields as given. */
export type BatchLine<Kind extends LineKind> = Omit<
  z.infer<(typeof BATCH_LINES)[Kind]>,
  EncodedField
> & {
  readonly key: string | Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly HeaderToSend[];
};

/** A header in a list is three JSON values, and a line has few other fields. */
const FIELD_VALUES_MAX = 3 * GATEWAY_LIMITS.recordHeaderCount + 32;
const IS_LIST = /^\s*\[/;

/** The text of a line, and where it begins in the body. */
interface Line {
  readonly json: string;
  readonly start: number;
}

/** What the lines of a batch have in common. */
interface BatchContext {
  readonly kind: LineKind;
  /** The names of the fields that a line may have. */
  readonly known: readonly string[];
  readonly shared: readonly HeaderToSend[];
  readonly countHeaders: (count: number) => void;
  readonly encode: (text: string) => Uint8Array;
}

/**
 * Reads a body with one JSON object on each line, or with a JSON list of them. Each line also gets
 * the request's headers, `shared`. It throws unless every line is valid.
 */
export function parseBatch<Kind extends LineKind>(
  kind: Kind,
  body: Uint8Array,
  shared: readonly HeaderToSend[],
  { headerCountMax = Infinity, encode = encodeUtf8 } = {},
): BatchLine<Kind>[] {
  const text = decodeUtf8Strict(body);
  if (text === undefined) throw badRequest("a batch must be UTF-8, with one record on each line");
  const isList = IS_LIST.test(text);
  const lines = isList ? elementsOf(text) : linesOf(text);
  if (lines.length === 0) throw badRequest("the batch is empty: put one record on each line");
  let headerCount = 0;
  const countHeaders = (ownCount: number): void => {
    const count = shared.length + ownCount;
    headerCount += count;
    if (count > GATEWAY_LIMITS.recordHeaderCount) throw tooManyHeaders();
    if (headerCount <= headerCountMax) return;
    const problem = `the gateway has memory for ${headerCountMax} headers in a batch`;
    throw badRequest(`${problem}: send smaller batches, or raise its --memory`, 413);
  };
  const batch = { kind, known: Object.keys(BATCH_LINES[kind].shape), shared, countHeaders, encode };
  return lines.map(({ json, start }, index) => {
    try {
      return parseLine(json, batch) as BatchLine<Kind>;
    } catch (error) {
      const number = isList ? index + 1 : lineNumberAt(text, start);
      const message = `${isList ? "element" : "line"} ${number}: ${messageOf(error)}; nothing was stored`;
      throw new CodedError(CodedError.from(error).code, message, { details: { line: number } });
    }
  });
}

function linesOf(text: string): Line[] {
  const lines: Line[] = [];
  const beginning = /\S/g;
  while (beginning.test(text)) {
    const start = beginning.lastIndex - 1;
    const lineEnd = text.indexOf("\n", start);
    beginning.lastIndex = lineEnd === -1 ? text.length : lineEnd;
    add(lines, { json: text.slice(start, beginning.lastIndex), start });
  }
  return lines;
}

function elementsOf(text: string): Line[] {
  const lines: Line[] = [];
  if (walkJson(text, ({ start, end }) => add(lines, { json: text.slice(start, end), start }))) {
    return lines;
  }
  throw badRequest("a batch must have one JSON object on each line, or be one JSON list of them");
}

function add(lines: Line[], line: Line): void {
  if (lines.push(line) <= GATEWAY_LIMITS.recordCount) return;
  throw badRequest(`a batch may have at most ${GATEWAY_LIMITS.recordCount} lines`, 413);
}

function lineNumberAt(text: string, position: number): number {
  let number = 1;
  for (let at = 0; at < position; at++) if (text[at] === "\n") number++;
  return number;
}

function parseLine(
  line: string,
  { kind, known, shared, countHeaders, encode }: BatchContext,
): object {
  const { fields, valueJson } = splitLine(line, known);
  const checked = checkedFields(kind, fields, countHeaders);
  const { key, keyBase64, value, text, base64, deleted, headers } = checked;
  if ([value, text, base64, deleted].filter((form) => form !== undefined).length !== 1) {
    const forms = kind === "record" ? "value, text, base64 and deleted" : "value, text and base64";
    throw badRequest(`it must have exactly one of ${forms}`);
  }
  if (key !== undefined && keyBase64 !== undefined) throw badRequest("it has key and keyBase64");
  const valueText = valueJson ?? text;
  const parsed: Record<string, unknown> = {
    key: key ?? bytesOf(keyBase64),
    value: valueText === undefined ? bytesOf(base64) : encode(valueText),
    headers: headers === undefined ? shared : [...shared, ...headerListOf(headers)],
  };
  // A rest pattern and a spread would take ten times as long.
  for (const name in checked) {
    if (!ENCODED_FIELDS.includes(name as EncodedField)) parsed[name] = (checked as Fields)[name];
  }
  return parsed;
}

/** The value stays text, which keeps its large numbers. The other fields are counted, then parsed. */
function splitLine(
  line: string,
  known: readonly string[],
): { readonly fields: Fields; readonly valueJson?: string } {
  const found: { value?: JsonMember; valueCount: number } = { valueCount: 0 };
  const isJson = walkJson(line, (member) => {
    const { name } = member;
    if (name !== undefined && !known.includes(name)) {
      throw badRequest(unknownName("field", name, known));
    }
    found.valueCount += member.valueCount;
    if (name === "value") found.value = member;
  });
  if (!isJson || !line.startsWith("{")) {
    const advice = /\}\s*\{/.test(line) ? " (curl -d removes line ends: use --data-binary)" : "";
    throw badRequest(`it must be one JSON object, such as {"value":17}${advice}`);
  }
  const { value, valueCount } = found;
  if (valueCount - (value?.valueCount ?? 0) > FIELD_VALUES_MAX) throw tooManyHeaders();
  if (value === undefined) return { fields: JSON.parse(line) as Fields };
  const rest = `${line.slice(0, value.start)}null${line.slice(value.end)}`;
  return { fields: JSON.parse(rest) as Fields, valueJson: line.slice(value.start, value.end) };
}

/** The schema describes every mistake at great cost, so it sees only the first wrong header. */
function checkedFields(
  kind: LineKind,
  fields: Fields,
  countHeaders: (count: number) => void,
): AnyLine {
  const { headers: given } = fields;
  // The schema would drop a header with the name "__proto__" from an object.
  const headers = isJsonObject(given)
    ? Object.keys(given).map((key) => ({ key, value: given[key] }))
    : given;
  if (headers === undefined) countHeaders(0);
  if (!Array.isArray(headers)) return checkedInput(BATCH_LINES[kind], fields, "the field");
  countHeaders(headers.length);
  const wrong: unknown = headers.find((header) => !LINE_HEADER.safeParse(header).success);
  const sample = { ...fields, headers: wrong === undefined ? [] : [wrong] };
  return { ...checkedInput(BATCH_LINES[kind], sample, "the field"), headers };
}

function tooManyHeaders(): CodedError {
  const limit = `a record may have ${GATEWAY_LIMITS.recordHeaderCount} headers`;
  return badRequest(`it has too many headers or fields: ${limit}`, 413);
}

function headerListOf(headers: AnyLine["headers"]): HeaderToSend[] {
  assert(Array.isArray(headers), "the headers are a list by now");
  return headers.map((header) =>
    "base64" in header ? { key: header.key, value: bytesOf(header.base64) } : header,
  );
}

function bytesOf(base64: string | undefined): Uint8Array | null {
  return base64 === undefined ? null : present(decodeBase64(base64), "the base64 is checked");
}
