const IGNORED = /\s+|\/\/[^\n]*|\/\*[^]*?\*\//y;
/** A name with dots is one token, so that the type `extensions.Tag` does not begin with a keyword. */
const TOKEN = /\w+(?:\.\w+)*|"[^"\\]*(?:\\[^][^"\\]*)*"|'[^'\\]*(?:\\[^][^'\\]*)*'|(?!\/\*)[^"']/y;
const OPENING = new Set(["{", "[", "("]);
const CLOSING = new Set(["}", "]", ")"]);

/** A name is copied into the full name of all that it contains. */
const NAME_CHARACTERS_MAX = 1_000;

/** Returns the name, or throws if it is too long. */
export function checkedName(name: string): string {
  if (name.length <= NAME_CHARACTERS_MAX) return name;
  throw new Error(`a name has more than ${NAME_CHARACTERS_MAX} characters`);
}

/** Reads the words, strings and punctuation of a .proto file. Its errors name the line. */
export class ProtoTokens {
  readonly #text: string;
  readonly #fileName: string;
  #position = 0;
  #next = "";

  constructor(text: string, fileName: string) {
    this.#text = text;
    this.#fileName = fileName;
    this.#advance();
  }

  /** The token that will be taken next; empty at the end of the file. */
  get next(): string {
    return this.#next;
  }

  get isAtString(): boolean {
    return /^["']/.test(this.#next);
  }

  /** Takes the next token only if it is this one. */
  accept(token: string): boolean {
    if (this.#next !== token) return false;
    this.#advance();
    return true;
  }

  expect(token: string): void {
    if (!this.accept(token)) throw this.unexpected(`"${token}"`);
  }

  name(): string {
    return checkedName(this.#take(/^\w/, "a name"));
  }

  /** A name with dots, such as `.shop.Order`. */
  path(): string {
    let path = `${this.accept(".") ? "." : ""}${this.name()}`;
    while (this.accept(".")) path = checkedName(`${path}.${this.name()}`);
    return path;
  }

  integer(): number {
    const isNegative = this.accept("-");
    const digits = this.#take(/^(?:[1-9]\d*|0[0-7]*|0x[\da-f]+)$/i, "an integer");
    const value = Number(digits.replace(/^0(?=\d)/, "0o"));
    return isNegative ? 0 - value : value;
  }

  /** Joins adjacent strings. Escapes stay as they are written. */
  string(): string {
    let text = "";
    do text += this.#take(/^["']/, "a string").slice(1, -1);
    while (this.isAtString);
    return text;
  }

  /** Takes everything before the first of `ends` outside brackets, and returns it without spaces. */
  until(...ends: readonly string[]): string {
    let text = "";
    for (let depth = 0; depth > 0 || !ends.includes(this.#next); this.#advance()) {
      if (OPENING.has(this.#next)) depth++;
      if (CLOSING.has(this.#next)) depth--;
      if (this.#next === "" || depth < 0) throw this.unexpected(`"${ends.join('" or "')}"`);
      text += this.#next;
    }
    return text;
  }

  unexpected(expected: string): Error {
    const found = this.#next === "" ? "the end" : JSON.stringify(this.#next.slice(0, 40));
    return this.error(`expected ${expected}, but found ${found}`);
  }

  error(problem: string): Error {
    const line = this.#text.slice(0, this.#position).split("\n").length;
    return new Error(`line ${line} of ${this.#fileName}: ${problem}`);
  }

  #take(form: RegExp, expected: string): string {
    const token = this.#next;
    if (!form.test(token)) throw this.unexpected(expected);
    this.#advance();
    return token;
  }

  #advance(): void {
    while (this.#match(IGNORED) !== "");
    this.#next = this.#match(TOKEN);
    if (this.#next === "" && this.#position < this.#text.length) {
      throw this.error("a string or comment does not end");
    }
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#position;
    const text = pattern.exec(this.#text)?.[0] ?? "";
    this.#position += text.length;
    return text;
  }
}
