import { CodedError } from "@stratalog/base";
import { builtInClassOf, jsonForm } from "./json-form.ts";
import { isPlain } from "./value-shape.ts";

/** The JSON text of a value. Throws SERDE_FAILED unless `JSON.parse` would return it as it is. */
export function exactJson(value: unknown): string {
  const text = jsonForm(value, "refused");
  const change = findChange(value);
  if (change === undefined) return text;
  throw new CodedError(
    "SERDE_FAILED",
    `${change} would not come back from JSON as it is: convert it to plain ` +
      "objects, arrays, strings and numbers, or use a serde that restores it",
    { details: { isChangedByJson: true } },
  );
}

/**
 * Describes the first part of a value that JSON changes. The recursion ends, because
 * JSON.stringify refuses cycles, and an object with `toJSON` is not entered.
 */
function findChange(value: unknown): string | undefined {
  if (typeof value === "string" || typeof value === "number") return undefined;
  if (typeof value === "boolean" || value === null) return undefined;
  if (typeof value !== "object") return `a value of type ${typeof value}`;
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === "function") return describe(value);
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) {
      const change = findChange(value[at]);
      if (change !== undefined) return `${change} in "${at}"`;
    }
    return undefined;
  }
  if (!isPlain(value)) return describe(value);
  for (const key in value) {
    // A field that JSON leaves out still reads as undefined.
    const change = value[key] === undefined ? undefined : findChange(value[key]);
    if (change !== undefined) return `${change} in "${key}"`;
  }
  return undefined;
}

function describe(value: object): string {
  if (isPlain(value)) return "an object with toJSON";
  return `a value of type ${value.constructor?.name || builtInClassOf(value)}`;
}
