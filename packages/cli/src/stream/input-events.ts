import {
  CodedError,
  compactJson,
  decodeUtf8,
  decodeUtf8Strict,
  encodeUtf8,
  splitJson,
} from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { NOT_UTF8 } from "../records/json-line.ts";

/** A line of the input that is not blank, or an argument. */
export interface InputPart {
  /** Its name in messages, such as "line 3 of the input". */
  readonly place: string;
  readonly bytes: Uint8Array;
}

/** The events of an input. */
export interface InputEvents {
  readonly events: readonly Uint8Array[];
  /** Set when an event is not JSON, which only some streams can have. */
  readonly doubt?: {
    /** Which event it is, and what is wrong with it. */
    readonly problem: string;
    /** Whether the input is evidently meant as JSON. */
    readonly isBrokenJson: boolean;
  };
}

const BYTE_ORDER_MARK = Buffer.from("\uFEFF");
/** The start of a JSON object or a list of them, also with the quotes that a shell has removed. */
const LIKE_JSON = /^\s*(?:\[\s*)?(?:\{\s*(?:$|["'“„}]|\\"|\w+\s*:)|\[\s*$)/;

/** Each part is one event. */
export function eventsOfParts(parts: readonly InputPart[]): InputEvents {
  const events = parts.map(({ bytes }) => bytes);
  for (const { place, bytes } of parts) {
    const problem = jsonProblem(bytes);
    if (problem === undefined) continue;
    const isBrokenJson = events.some((event) => LIKE_JSON.test(decodeUtf8(event)));
    return { events, doubt: { problem: `${place} ${problem}`, isBrokenJson } };
  }
  return { events };
}

/**
 * Each line is one event, unless the lines together are JSON objects, as an editor or `jq` indents
 * them. Errors: INVALID_REQUEST for a list that spans several lines.
 */
export function eventsOfLines(given: readonly InputPart[]): InputEvents {
  // Concatenated files have byte order marks in the middle.
  const lines = given.map(({ place, bytes }) => ({ place, bytes: withoutMark(bytes) }));
  const found = eventsOfParts(lines);
  if (found.doubt === undefined) return found;
  const whole = Buffer.concat(lines.flatMap(({ bytes }) => [bytes, Uint8Array.of(0x0a)]));
  const text = decodeUtf8Strict(whole);
  const values = text === undefined ? undefined : jsonValues(text);
  if (values === undefined) {
    // The first line of an indented value is never JSON, so naming it would not help.
    const isIndented = /^\s*[[{]\s*\n/.test(decodeUtf8(whole));
    const problem = isIndented ? `the input ${jsonProblem(whole)}` : found.doubt.problem;
    return { ...found, doubt: { ...found.doubt, problem } };
  }
  if (values.some((value) => value.startsWith("["))) {
    const advice = "`jq -c '.[]'` makes each item an event, and `jq -c .` the whole list";
    throw new CodedError("INVALID_REQUEST", `the input is a JSON list: ${advice}`);
  }
  return { events: values.map((value) => encodeUtf8(value)) };
}

/** Why the SDK's JSON serde could not read an event; undefined if it can. */
export function jsonProblem(event: Uint8Array): string | undefined {
  const text = decodeUtf8Strict(schemaFrameOf(event)?.payload ?? event);
  if (text === undefined) return NOT_UTF8;
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return `is not JSON: ${error instanceof Error ? error.message : String(error)}`;
  }
}

/**
 * The objects and lists that follow each other in a text, without white space; undefined if it has
 * anything else. They are not parsed and written again, which would round large numbers.
 */
function jsonValues(text: string): readonly string[] | undefined {
  const values = splitJson(text)?.map((value) => compactJson(value));
  return values?.every((value) => /^[[{]/.test(value)) === true ? values : undefined;
}

function withoutMark(line: Uint8Array): Uint8Array {
  const { length } = BYTE_ORDER_MARK;
  return BYTE_ORDER_MARK.equals(line.subarray(0, length)) ? line.subarray(length) : line;
}
