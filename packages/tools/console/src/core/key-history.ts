import { jsonMembers } from "@stratalog/base";
import { jsonIn } from "./json-text.ts";

/** Deeper fields are compared as a whole. */
const DEPTH_MAX = 6;

/** A field that differs between two values; a side is undefined where the field is missing. */
export interface FieldChange {
  readonly path: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

const isObject = (text: string): boolean =>
  text.trimStart().startsWith("{") && jsonIn(text) !== undefined;

/**
 * The state of a key after each of its values. Merging lays the top-level fields of an object over
 * the earlier ones. Any other value replaces the state, and null deletes it.
 */
export function foldStates(
  values: readonly (string | null)[],
  isMerged: boolean,
): readonly (string | null)[] {
  const fields = new Map<string, string>();
  return values.map((value) => {
    if (!isMerged || value === null || !isObject(value)) {
      fields.clear();
      return value;
    }
    for (const [name, json] of jsonMembers(value)) fields.set(name, json);
    return `{${[...fields].map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;
  });
}

export function fieldChanges(before: string | null, after: string | null): readonly FieldChange[] {
  const [old, now] = [fieldsOf(before), fieldsOf(after)];
  return [...new Set([...now.keys(), ...old.keys()])]
    .map((path) => ({ path, before: old.get(path), after: now.get(path) }))
    .filter((change) => change.before !== change.after);
}

function fieldsOf(value: string | null): ReadonlyMap<string, string> {
  if (value === null) return new Map();
  const json = jsonIn(value);
  return new Map(json === undefined ? [["value", value]] : leavesOf(json, []));
}

function leavesOf(json: string, path: readonly string[]): (readonly [string, string])[] {
  const members = path.length < DEPTH_MAX ? [...jsonMembers(json)] : [];
  if (members.length === 0) return [[path.join(".") || "value", json]];
  return members.flatMap(([name, member]) => leavesOf(member, [...path, name]));
}
