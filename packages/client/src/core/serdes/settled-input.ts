import { CodedError } from "@stratalog/base";
import { builtInClassOf, jsonForm } from "./json-form.ts";
import { type StandardSchema, validated } from "./standard-schema.ts";
import { firstDifference, isPlain } from "./value-shape.ts";

/** What a writer stores for readers that share its schema. */
interface SettledInput {
  readonly text: string;
  /** A field for which each reader would generate another value. */
  readonly unsettled?: string | undefined;
}

/** Each guess gives up one more default. After this many, a last one gives up all of them. */
const GUESSES_MAX = 8;
/** Stands for every index in a field's name, because the items of an array share their schema. */
const ANY_INDEX = "*";

/**
 * Adds a schema's defaults to the JSON text `given`, and removes the fields that the schema strips.
 * Unknown fields may be secrets and defaults may be random, so the writer settles both. A schema
 * does not say which fields those are, so a guess counts only if a reader gets `output` from it.
 */
export function settledInput(schema: StandardSchema, given: string, output: unknown): SettledInput {
  // The text is parsed each time, because a validator may change its argument.
  const read = (text: string): unknown => validated(schema, JSON.parse(text));
  const leftOut = new Set<string>();
  let addsDefaults = true;
  for (let count = 1; ; count++) {
    const added = new Map<string, unknown>();
    const guess = inShapeOf(JSON.parse(given), output, "", (name, field) => {
      if (!addsDefaults || leftOut.has(name)) return false;
      added.set(name, field);
      return true;
    });
    let wrong: string | undefined;
    let isRejected = false;
    try {
      const text = jsonForm(guess, "refused");
      if (text === given && count === 1) return { text };
      const got = read(text);
      wrong = firstDifference(got, output)?.join(".");
      if (wrong !== undefined && count > 1) {
        wrong = firstDifference(withoutElapsedTime(got, output, read(given)), output)?.join(".");
      }
      if (wrong === undefined) return { text };
    } catch (error) {
      wrong = String(CodedError.from(error).details["field"] ?? "");
      isRejected = true;
    }
    // Even a guess without defaults is wrong if a transform renames fields.
    if (added.size === 0)
      return { text: given, unsettled: generatedField(() => read(given), output) };
    const name = blamedDefault(added, wrong);
    addsDefaults = name !== undefined && count < GUESSES_MAX;
    if (name === undefined) continue;
    leftOut.add(name);
    if (!isRejected || withAnyIndex(wrong) !== name || !isDate(added.get(name))) continue;
    // A date that cannot be stored does no harm if it is a constant, which each reader gets too.
    const path = wrong.split(".");
    if (path.reduce(fieldOf, read(given)) !== path.reduce(fieldOf, output)) {
      return { text: given, unsettled: name };
    }
  }
}

/** Returns `input` without the fields that `output` lacks, and with the new ones that `adds` accepts. */
function inShapeOf(
  input: unknown,
  output: unknown,
  prefix: string,
  adds: (name: string, field: unknown) => boolean,
): unknown {
  if (Array.isArray(input) && Array.isArray(output) && input.length === output.length) {
    return input.map((item, at) => inShapeOf(item, output[at], `${prefix}${ANY_INDEX}.`, adds));
  }
  if (!isPlain(input) || !isPlain(output)) return input;
  return Object.fromEntries(
    Object.entries(output).map(([key, field]) => {
      const name = prefix + key;
      if (Object.hasOwn(input, key)) return [key, inShapeOf(input[key], field, `${name}.`, adds)];
      if (!adds(name, field)) return [key, undefined];
      return [key, isPlain(field) ? inShapeOf({}, field, `${name}.`, adds) : field];
    }),
  );
}

/** The innermost default that has the wrong field, or else one that JSON changes. */
function blamedDefault(added: ReadonlyMap<string, unknown>, wrong: string): string | undefined {
  const path = `${withAnyIndex(wrong)}.`;
  const names = [...added.keys()];
  const isForeign = (field: unknown): boolean =>
    !/^(?:String|Number|Boolean|Null|Array)$/.test(builtInClassOf(field)) && !isPlain(field);
  return (
    names.findLast((name) => path.startsWith(`${name}.`)) ??
    names.find((name) => isForeign(added.get(name)))
  );
}

function withAnyIndex(path: string): string {
  return path.replaceAll(/(?<=^|\.)\d+(?=\.|$)/g, ANY_INDEX);
}

/**
 * A date that lies between those of an earlier and a later validation comes from the clock, and
 * says nothing against a guess. Returns `value` with the earlier date in place of each such date.
 */
function withoutElapsedTime(value: unknown, earlier: unknown, later: unknown): unknown {
  if (isDate(value) && isDate(earlier) && isDate(later)) {
    return earlier <= value && value <= later ? earlier : value;
  }
  const within = (field: unknown, key: string | number): unknown =>
    withoutElapsedTime(field, fieldOf(earlier, key), fieldOf(later, key));
  if (Array.isArray(value)) return value.map(within);
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, within(field, key)]));
}

/**
 * A text or number that differs in three outputs in a row. Two are not enough: a transform that
 * reads the clock would then have a write refused now and then.
 */
function generatedField(read: () => unknown, output: unknown): string | undefined {
  const second = read();
  const path = firstDifference(second, output);
  const field = path?.reduce(fieldOf, second);
  if (path === undefined || typeof field === "object") return undefined;
  return path.reduce(fieldOf, read()) === field ? undefined : path.join(".");
}

function fieldOf(value: unknown, key: string | number): unknown {
  return Reflect.get(Object(value) as object, key);
}

function isDate(value: unknown): value is { getTime(): number } {
  return builtInClassOf(value) === "Date";
}
