// What a call does with a name that is none of its options. Each call has one table, built from
// `warn`, `forbid` and `guard` in that order, so that the stricter entry of a name is kept.
import { nearestName } from "@stratalog/base";
import { plainName } from "./plain-name.ts";

interface Mistake {
  readonly severity: "warn" | "forbid" | "guard";
  readonly advice: string;
  /** The option that the name stands for. Beside that option, the name must mean something else. */
  readonly option?: string;
  /** With this value, or with "any", exactly this name changes no result and only gets a warning. */
  readonly harmless?: Harmless[string];
}

/** Advice and severity, by name. */
export type Mistakes = Readonly<Record<string, Mistake>>;

/** Each line is `wrongName: "advice"`, or `option: ["its", "other", "names"]`. */
type Lines = Readonly<Record<string, string | readonly string[]>>;
type Harmless = Readonly<Record<string, "any" | boolean | number | undefined>>;

const ASKS_FOR_NOTHING: readonly unknown[] = [null, false, "any"];
/** A shorter name may have one typing error, and any other two. */
const SHORT_LENGTH = 5;

/** Adds advice to the warning about these names and similar ones. It never causes a refusal. */
export const warn = tableOf("warn");

/**
 * Refuses these names, whatever their case and separators, because ignoring them would change what
 * is stored or deleted. The values null, false and "any" ask for nothing, and pass.
 */
export const forbid = tableOf("forbid");

/**
 * Refuses these names and all similar ones. In a released call, a new entry would break programs
 * that pass such a name.
 */
export const guard = tableOf("guard");

/** Guards options that have no other names, so that their misspellings are refused. */
export function guardSpelling(...options: readonly string[]): Mistakes {
  return guard(Object.fromEntries(options.map((option) => [option, []])));
}

function tableOf(severity: Mistake["severity"]): (lines: Lines, harmless?: Harmless) => Mistakes {
  return (lines, harmless = {}) => {
    const table: Record<string, Mistake> = {};
    for (const [key, line] of Object.entries(lines)) {
      const isAdvice = typeof line === "string";
      const meaning = isAdvice ? { advice: line } : { advice: `write "${key}"`, option: key };
      for (const name of isAdvice ? [key] : [key, ...line]) {
        table[name] = { severity, ...meaning, harmless: harmless[name] };
      }
    }
    return table;
  };
}

/** Judges an unknown name among `options`. The `known` options are only used for suggestions. */
export function judgeName(
  mistakes: Mistakes,
  known: readonly string[],
  name: string,
  options: object,
): { readonly isRefused: boolean; readonly advice?: string | undefined } {
  const value: unknown = Reflect.get(options, name);
  const applies = ({ option }: Mistake): boolean =>
    option === undefined || !isGiven(options, option);
  const own = Object.hasOwn(mistakes, name) ? mistakes[name] : undefined;
  if (own?.harmless === "any") return { isRefused: false, advice: own.advice };
  if (own?.harmless === value || (own?.severity === "guard" && !applies(own))) {
    return { isRefused: false };
  }
  const plain = plainName(name);
  const words = Object.entries(mistakes).filter(([, mistake]) => applies(mistake));
  const wordsTo = (severity: Mistake["severity"]): string[] =>
    words.filter(([, mistake]) => mistake.severity === severity).map(([word]) => word);
  const nearest = (names: readonly string[]): string | undefined =>
    nearestName(plain, names, plain.length < SHORT_LENGTH ? 1 : 2);
  const exact = ASKS_FOR_NOTHING.includes(value) ? [] : wordsTo("forbid");
  const refused = exact.find((word) => plainName(word) === plain) ?? nearest(wordsTo("guard"));
  if (refused !== undefined) {
    // The advice for exactly this name is better than that for a similar one.
    const { advice } = (own !== undefined && applies(own) ? own : mistakes[refused]) ?? {};
    return { isRefused: true, advice };
  }
  const unused = known.filter((option) => !isGiven(options, option));
  const meant =
    nearest([...unused, ...words.map(([word]) => word)]) ??
    // "form" is two edits away from "from", which is too far for a short name.
    known.find((option) => sortedLetters(plainName(option)) === sortedLetters(plain));
  if (meant === undefined) return { isRefused: false };
  const advice = known.includes(meant) ? `write "${meant}"` : mistakes[meant]?.advice;
  return { isRefused: false, advice };
}

function sortedLetters(name: string): string {
  return name.split("").sort().join("");
}

/** Reads the property, so that getters of a class count. */
export function isGiven(options: object, name: string): boolean {
  const value: unknown = Reflect.get(options, name);
  return value !== undefined && value !== null;
}
