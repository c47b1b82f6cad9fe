const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const STRING_OR_NUMBER = new RegExp(String.raw`${STRING}|-?\d[\d.eE+-]*`, "g");
const STRING_OR_SPACE = new RegExp(String.raw`(${STRING})|\s+`, "g");
const STRING_OR_MARK = new RegExp(String.raw`${STRING}|[{}[\],:]`, "g");

/** Parses JSON. A number that `isRounded` picks by its text becomes a string of that text. */
export function parseExactly(json: string, isRounded: (number: string) => boolean): unknown {
  // The expression below takes linear time only on valid JSON.
  const parsed: unknown = JSON.parse(json);
  const quoted = json.replace(STRING_OR_NUMBER, (token) =>
    !token.startsWith('"') && isRounded(token) ? `"${token}"` : token,
  );
  return quoted.length === json.length ? parsed : JSON.parse(quoted);
}

/** Valid JSON on one line. Only white space changes. */
export function compactJson(json: string): string {
  return json.replace(STRING_OR_SPACE, "$1");
}

/** The text of a member of a valid JSON object; the last one, if its name is there twice. */
export function jsonMember(json: string, name: string): string | undefined {
  let depth = 0;
  let previous = "";
  let start: number | undefined;
  let found: string | undefined;
  for (const { 0: token, index } of json.matchAll(STRING_OR_MARK)) {
    if (depth === 1 && token === ":" && JSON.parse(previous) === name) start = index + 1;
    if (depth === 1 && start !== undefined && (token === "," || token === "}")) {
      found = json.slice(start, index).trim();
      start = undefined;
    }
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") depth--;
    previous = token;
  }
  return found;
}

/** Whether a parsed value is an object, and neither a list nor null. */
export function isJsonObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}
