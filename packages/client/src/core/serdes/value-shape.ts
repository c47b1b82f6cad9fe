import { builtInClassOf } from "./json-form.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns the path of the first field in which two values differ, or undefined if they are equal.
 * Objects that show nothing of their content count as different.
 */
export function firstDifference(one: unknown, other: unknown): readonly string[] | undefined {
  if (one === other) return undefined;
  if (builtInClassOf(one) !== builtInClassOf(other)) return [];
  const [left, right] = [contentOf(one), contentOf(other)];
  if (!isObject(left) || !isObject(right)) return left === right ? undefined : [];
  const keys = Object.keys({ ...left, ...right });
  if (keys.length === 0 && !Array.isArray(left) && !isPlain(left)) return [];
  for (const key of keys) {
    const path = firstDifference(left[key], right[key]);
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
}

/**
 * Whether the JSON of a schema's output may differ from what the schema was given. Added fields are
 * taken for defaults and missing ones for stripped, but both together may be a renaming. This runs
 * for every value, so it allocates nothing in the usual case.
 */
export function isConverted(given: unknown, output: unknown): boolean {
  if (!isObject(output)) return given !== output;
  if (!isObject(given) || typeof output["toJSON"] === "function") return true;
  if (Array.isArray(output)) {
    if (!Array.isArray(given) || given.length !== output.length) return true;
    for (let at = 0; at < output.length; at++) if (isConverted(given[at], output[at])) return true;
    return false;
  }
  let hasAdded = false;
  for (const key in output) {
    const field = given[key];
    if (field === undefined) hasAdded ||= output[key] !== undefined;
    else if (isConverted(field, output[key])) return true;
  }
  return hasAdded && Object.keys(given).some((key) => !(key in output));
}

function contentOf(value: unknown): unknown {
  if (!isObject(value) || Array.isArray(value)) return value;
  const { toJSON } = value;
  if (typeof toJSON === "function") return toJSON.call(value) as unknown;
  return Symbol.iterator in value ? [...(value as Fields & Iterable<unknown>)] : value;
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

/** Whether a value is an object literal, of any realm. */
export function isPlain(value: unknown): value is Fields {
  if (!isObject(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
