import { readFileSync } from "node:fs";
import { basename } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";

/** An option's default, or `Number` or `String` for one that has none. */
type Kind = number | string | boolean | NumberConstructor | StringConstructor;

type ValueOf<K extends Kind> = K extends NumberConstructor
  ? number | undefined
  : K extends StringConstructor
    ? string | undefined
    : K extends number
      ? number
      : K extends boolean
        ? boolean
        : string;

/** What a command line gives; `words` are its arguments that are no options. */
export type ToolOptions<Kinds extends Record<string, Kind>> = {
  readonly [Name in keyof Kinds]: ValueOf<Kinds[Name]>;
} & { readonly words: readonly string[] };

/**
 * Options of a tool of this repository, as in `npm run lab -- soak --minutes 5`. With `--help` the
 * process ends after the comment that its file begins with; with 2 when an option does not exist
 * or is not the number that it should be.
 */
export function toolOptions<const Kinds extends Record<string, Kind>>(
  kinds: Kinds,
  wordsMax = 0,
): ToolOptions<Kinds> {
  if (process.argv.includes("--help")) {
    process.stdout.write(`${aboutOf(readFileSync(process.argv[1] ?? "", "utf8"))}\n`);
    process.exit(0);
  }
  try {
    return parseToolOptions(process.argv.slice(2), kinds, wordsMax);
  } catch (error) {
    // What Node adds to its first sentence is about arguments that begin with a dash.
    const [message] = (error as Error).message.split(". ");
    return refuse(`${message}; --help tells more`);
  }
}

/** The names that a command line has picked, or all without any. An unknown one ends the process. */
export function chosen<Name extends string>(
  all: readonly Name[],
  words: readonly string[] = [],
): readonly Name[] {
  const unknown = words.find((word) => !all.some((name) => name === word));
  if (unknown !== undefined) return refuse(`"${unknown}" is none of ${all.join(", ")}`);
  return all.filter((name) => words.length === 0 || words.includes(name));
}

/** Ends the process with code 2 and a message about its command line. */
export function refuse(message: string): never {
  const name = process.env["npm_lifecycle_event"] ?? basename(process.argv[1] ?? "");
  process.stderr.write(`${name}: ${message}\n`);
  process.exit(2);
}

export function parseToolOptions<const Kinds extends Record<string, Kind>>(
  args: readonly string[],
  kinds: Kinds,
  wordsMax: number,
): ToolOptions<Kinds> {
  const options = Object.fromEntries(
    Object.entries(kinds).map(([name, kind]) => {
      return [name, { type: typeof kind === "boolean" ? "boolean" : "string" } as const];
    }),
  );
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const extra = positionals[wordsMax];
  if (extra !== undefined) throw new Error(`nothing takes "${extra}"`);
  const found = Object.entries(kinds).map(([name, kind]) => {
    const value = values[name] ?? (typeof kind === "function" ? undefined : kind);
    const isNumber = kind === Number || typeof kind === "number";
    if (!isNumber || value === undefined) return [name, value];
    const number = value === "" ? Number.NaN : Number(value);
    if (!(number >= 0)) throw new Error(`--${name} takes a number, not "${value}"`);
    return [name, number];
  });
  return { ...Object.fromEntries(found), words: positionals } as ToolOptions<Kinds>;
}

/** The text of the comment that a source file begins with. */
export function aboutOf(source: string): string {
  const comment = /^\/\*\*\n([\s\S]*?)\n \*\/$/m.exec(source)?.[1] ?? "";
  return comment.replaceAll(/^ \* ?/gm, "");
}
