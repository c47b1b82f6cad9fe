// Reads the option tables out of a built SDK, and makes up arguments to try on them.
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";

export interface Table {
  readonly owner: string;
  readonly rules: Record<
    string,
    { kind: { accepts(value: unknown): boolean }; isRequired?: true; parts?: Table }
  >;
}

type Check = (table: Table, given: unknown) => { options: unknown; warnings: unknown[] };

const method = (): void => {};

/** Values of every kind, with those that are converted and those that ask for nothing. */
export const VALUES = [
  [true, false, null, 0, 1, -1, 1.5, 5_000, Infinity, Number.NaN, 5n],
  ["", "any", "x", "5", "true", "false", "earliest", "key", "all", "after", "range", "dead"],
  ["forwards", { max: 1, perMs: 1 }, {}, { offset: 1 }, [], ["x"], [1], method],
  [{ serialize: method, deserialize: method, warn: method, load: method, save: method }],
  [{ advance: method }, new AbortController().signal],
].flat();

/** The SDK exports no table, so this runs its bundle with a line that returns them. */
export function loadTables(packages: string) {
  const folder = join(packages, "client/lib");
  const path = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".cjs"))
    .map((name) => join(folder, name))
    .find((file) => readFileSync(file, "utf8").includes("function checkOptions("))!;
  const code = readFileSync(path, "utf8");
  const names = code
    .match(/(?<=^const )\w*(?:OPTIONS|FIELDS|SETTINGS|CHANGES|LOOKUP)[\w$]*/gm)!
    .join();
  const parameters = ["exports", "require", "__filename", "__dirname"];
  const run = compileFunction(`${code}\nreturn [checkOptions, { ${names} }];`, parameters);
  const [check, constants]: [Check, Record<string, object>] = run(
    {},
    createRequire(path),
    path,
    folder,
  );
  const tables = new Map<string, Table>();
  for (const [name, value] of Object.entries(constants)) {
    const isGroup = name === "ADMIN_OPTIONS" || name === "ACCESS_OPTIONS";
    for (const table of isGroup ? Object.values(value) : [value]) {
      // The bundler numbers constants of the same name.
      if (table?.owner && table.rules) tables.set(`${name.split("$")[0]} (${table.owner})`, table);
    }
  }
  const outcomeOf = (table: Table, given: unknown) => {
    try {
      const { options, warnings } = check(table, given);
      return { options, warnings: warnings.length };
    } catch (error) {
      return { refusal: Reflect.get(error as object, "code") };
    }
  };
  return { tables, outcomeOf };
}

/** Every word that a table mentions, wherever it stands. */
export function wordsOf(table: Table): string[] {
  return [...new Set(JSON.stringify(table).match(/(?<=")[\w.]+(?=")/g))];
}

/** A word in another style, and with one, two and three typing errors. */
export function misspell(word: string): string[] {
  const snakeCase = word.replaceAll(/[A-Z]/g, "_$&").toUpperCase();
  return [snakeCase, word.slice(0, -1), `${word}Ms`, `${word}Max`];
}

/** Valid values for the required options of a table, and for all its options. */
export function validArguments({ rules }: Table): [required: object, all: object] {
  const all = Object.entries(rules).map(([name, { kind, parts }]) => {
    const needed = parts === undefined ? {} : validArguments(parts)[0];
    const values = Object.keys(needed).length > 0 ? [needed, ...VALUES] : VALUES;
    return [name, values.find((value) => kind.accepts(value))] as const;
  });
  const required = all.filter(([name]) => rules[name]?.isRequired);
  return [Object.fromEntries(required), Object.fromEntries(all)];
}
