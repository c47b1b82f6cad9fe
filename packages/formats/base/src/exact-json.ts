// JSON is handled as text here, because `JSON.parse` would round 9007199254740993.
import { walkJson } from "./walk-json.ts";

// These expressions run for each record that has a schema, where a walk takes over twice as long.
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const STRING_OR_SPACE = /("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g;

/** Parses JSON. A number that `isRounded` picks by its text becomes a string of that text. */
export function parseExactly(json: string, isRounded: (number: string) => boolean): unknown {
  // The expression below takes linear time only on valid JSON.
  const parsed: unknown = JSON.parse(json);
  const quoted = json.replace(STRING_OR_NUMBER, (token) =>
    !token.startsWith('"') && isRounded(token) ? `"${token}"` : token,
  );
  return quoted.length === json.length ? parsed : JSON.parse(quoted);
}

/** Valid JSON without white space. `rewrite` may replace each string, with its quotes. */
export function compactJson(json: string, rewrite?: (quoted: string) => string): string {
  if (rewrite === undefined) return json.replace(STRING_OR_SPACE, "$1");
  return json.replace(STRING_OR_SPACE, (token) => (token.startsWith('"') ? rewrite(token) : ""));
}

/**
 * The JSON of each member of a valid object, or of a list by index; empty for other values. A name
 * that is there twice has its last value.
 */
export function jsonMembers(json: string): ReadonlyMap<string, string> {
  const members = new Map<string, string>();
  walkJson(json, ({ name, start, end }) => {
    members.set(name ?? String(members.size), json.slice(start, end));
  });
  return members;
}
