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
 * Returns the path of the first field whose stored JSON differs from what a schema was given. Added
 * fields are taken for defaults and missing ones for stripped, but both together may be a renaming.
 */
export function firstTransformed(given: unknown, stored: unknown): readonly string[] | undefined {
  if (!isObject(given) || !isObject(stored)) return given === stored ? undefined : [];
  const isList = Array.isArray(given) || Array.isArray(stored);
  if (isList && given["length"] !== stored["length"]) return [];
  const hasLost = Object.keys(given).some((key) => !(key in stored) && given[key] !== undefined);
  for (const [key, field] of Object.entries(stored)) {
    if (given[key] === undefined && !hasLost) continue;
    const path = firstTransformed(given[key], field);
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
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
