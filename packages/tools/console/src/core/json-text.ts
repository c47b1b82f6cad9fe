// JSON is handled as text throughout: `JSON.parse` would round 9007199254740993.

/** A piece of JSON text. */
export interface JsonToken {
  readonly kind: "space" | "mark" | "name" | "string" | "number" | "literal";
  readonly text: string;
  readonly start: number;
}

const WORD = /\s+|[^\s"{}[\],:]+|[^]/y;
/** Deeper levels are not indented further, which bounds the size of the result. */
const INDENTS_MAX = 24;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The JSON that a text is, without the byte order mark that .NET writes; else undefined. */
export function jsonIn(text: string): string | undefined {
  const json = text.startsWith("\ufeff") ? text.slice(1) : text;
  return isJson(json) ? json : undefined;
}

/**
 * Splits any text into tokens that join to the same text. A page of a large value begins and ends
 * in the middle of its JSON, where `walkJson` would stop.
 */
export function* jsonTokens(json: string): Generator<JsonToken> {
  for (let start = 0; start < json.length;) {
    const end = json[start] === '"' ? stringEnd(json, start) : wordEnd(json, start);
    const text = json.slice(start, end);
    yield { kind: kindOf(text.charAt(0), json[end]), text, start };
    start = end;
  }
}

function stringEnd(json: string, start: number): number {
  let at = start + 1;
  while (at < json.length && json[at] !== '"') at += json[at] === "\\" ? 2 : 1;
  return at + 1;
}

function wordEnd(json: string, start: number): number {
  WORD.lastIndex = start;
  WORD.test(json);
  return WORD.lastIndex;
}

function kindOf(first: string, following: string | undefined): JsonToken["kind"] {
  if (first === '"') return following === ":" ? "name" : "string";
  if ("{}[],:".includes(first)) return "mark";
  if ("-0123456789".includes(first)) return "number";
  return first.trim() === "" ? "space" : "literal";
}

const opens = (text: string): boolean => text === "{" || text === "[";
const closes = (text: string): boolean => text === "}" || text === "]";

/** Indents valid JSON. Only white space changes. */
export function indentJson(json: string): string {
  let result = "";
  let previous = "";
  let depth = 0;
  for (const { kind, text } of jsonTokens(json)) {
    if (kind === "space") continue;
    if (closes(text)) depth--;
    if (previous === "," || opens(previous) !== closes(text)) {
      result += `\n${"  ".repeat(Math.min(depth, INDENTS_MAX))}`;
    }
    result += text === ":" ? ": " : text;
    if (opens(text)) depth++;
    previous = text;
  }
  return result;
}

/** The characters of a JSON string; any other value as it is written. */
export function jsonContent(json: string): string {
  return json.startsWith('"') ? String(JSON.parse(json)) : json;
}
