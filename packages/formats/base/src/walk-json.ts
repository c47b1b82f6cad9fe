// `JSON.parse` can take a hundred times the size of its text, for example of "[[[[…", and it rounds
// large numbers. This scanner builds nothing, and says where the parts of a text are.

/** A member of the outermost object, or an element of the outermost list. */
export interface JsonMember {
  /** Undefined in a list. */
  readonly name: string | undefined;
  /** Where its value is in the text. */
  readonly start: number;
  readonly end: number;
  /** The value itself, and all values inside it. */
  readonly valueCount: number;
}

const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;
/** In place of a position, after text that is not JSON. */
const INVALID = -1;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Checks in linear time whether a string is valid JSON. It calls `onMember` as it goes, so an
 * invalid string may cause some calls before the result is false.
 */
export function walkJson(text: string, onMember?: (member: JsonMember) => void): boolean {
  return afterValue(text, 0, onMember) === text.length;
}

/** The JSON values that follow each other in a text; undefined if it has anything else. */
export function splitJson(text: string): readonly string[] | undefined {
  const values: string[] = [];
  for (let start = 0; start < text.length;) {
    const end = afterValue(text, start);
    if (end === INVALID) return undefined;
    values.push(text.slice(start, end));
    start = end;
  }
  return values;
}

/** Passes a value, and the white space around it. */
function afterValue(text: string, from: number, onMember?: (member: JsonMember) => void): number {
  const open = new OpenBrackets();
  const member = { nameStart: 0, nameEnd: 0, start: 0, valueCount: 0 };
  let at = afterSpace(text, from);
  for (;;) {
    if (open.closer === "}") {
      const nameEnd = afterString(text, at);
      if (open.depth === 1) [member.nameStart, member.nameEnd] = [at, nameEnd];
      at = afterMark(text, nameEnd, ":");
      if (at === INVALID) return INVALID;
    }
    if (open.depth === 1) [member.start, member.valueCount] = [at, 0];
    member.valueCount++;
    const first = text[at];
    if (first === "{" || first === "[") {
      open.push(first);
      at = afterSpace(text, at + 1);
      if (text[at] !== open.closer) continue;
      open.pop();
      at++;
    } else {
      at = first === '"' ? afterString(text, at) : afterMatch(SCALAR, text, at);
      if (at === INVALID) return INVALID;
    }
    // A value has ended, and each closing bracket after it ends another.
    for (; ; at++) {
      if (open.depth === 1 && onMember !== undefined) {
        const { nameStart, nameEnd, start, valueCount } = member;
        const name = open.closer === "}" ? nameOf(text.slice(nameStart, nameEnd)) : undefined;
        onMember({ name, start, end: at, valueCount });
      }
      at = afterSpace(text, at);
      if (open.depth === 0) return at;
      if (text[at] !== open.closer) break;
      open.pop();
    }
    at = afterMark(text, at, ",");
    if (at === INVALID) return INVALID;
  }
}

/** A stack with one byte for each level. */
class OpenBrackets {
  depth = 0;
  #isObject = new Uint8Array(64);

  /** The bracket that closes the innermost one. */
  get closer(): "}" | "]" | undefined {
    if (this.depth === 0) return undefined;
    return this.#isObject[this.depth - 1] === 1 ? "}" : "]";
  }

  push(bracket: "{" | "["): void {
    if (this.depth === this.#isObject.length) {
      const larger = new Uint8Array(2 * this.depth);
      larger.set(this.#isObject);
      this.#isObject = larger;
    }
    this.#isObject[this.depth++] = bracket === "{" ? 1 : 0;
  }

  pop(): void {
    this.depth--;
  }
}

function nameOf(quoted: string): string {
  return quoted.includes("\\") ? String(JSON.parse(quoted)) : quoted.slice(1, -1);
}

/** One expression for a whole string would need memory for each of its escapes. */
function afterString(text: string, start: number): number {
  if (text[start] !== '"') return INVALID;
  for (let at = start + 1; at < text.length;) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) return at + 1;
    if (code < SPACE) return INVALID;
    if (code !== BACKSLASH) at++;
    // JSON inside a string has many escaped quotes, and a match for each would be slow.
    else if (text[at + 1] === '"') at += 2;
    else if ((at = afterMatch(ESCAPE, text, at)) === INVALID) return INVALID;
  }
  return INVALID;
}

/** Passes a mark, and the white space around it. */
function afterMark(text: string, start: number, mark: ":" | ","): number {
  const at = afterSpace(text, start);
  return text[at] === mark ? afterSpace(text, at + 1) : INVALID;
}

/** It reads nothing outside the text, because V8 would then use slow code for every read. */
function afterSpace(text: string, start: number): number {
  let at = start;
  for (; at >= 0 && at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code !== SPACE && code !== 0x0a && code !== 0x0d && code !== 0x09) break;
  }
  return at;
}

function afterMatch(pattern: RegExp, text: string, start: number): number {
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : INVALID;
}
