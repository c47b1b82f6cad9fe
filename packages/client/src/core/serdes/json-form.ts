import { CodedError } from "@stratalog/base";

/**
 * The JSON text of a value. Throws SERDE_FAILED for values that JSON would change silently: a Map,
 * a Blob or a promise into `{}`, NaN into null. Bigints become text, or are refused.
 */
export function jsonForm(value: unknown, bigints: "as text" | "refused"): string {
  if (isPromiseOrStream(value)) throw noJson("a promise or a stream", "await it");
  const text = stringify(value, bigints);
  if (text === undefined) throw noJson(describe(value));
  // A lost value appears as `{}` or `null`, so a text without either needs no search.
  if (text.includes("{}") || text.includes("null")) {
    const loss = findLoss(value);
    if (loss !== undefined) throw noJson(loss);
  }
  return text;
}

function stringify(value: unknown, bigints: "as text" | "refused"): string | undefined {
  try {
    return JSON.stringify(value);
  } catch (error) {
    try {
      // JSON.stringify is several times slower with a replacer, so it is used only when needed.
      if (bigints === "as text") return JSON.stringify(value, bigintAsText);
    } catch {
      // The first error is reported below.
    }
    throw new CodedError(
      "SERDE_FAILED",
      `the value cannot be serialized as JSON: ${String(error)}`,
      {
        cause: error,
      },
    );
  }
}

function bigintAsText(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? value.toString() : value;
}

/** Promises and streams are refused even when they have fields: the fields are not the data. */
function isPromiseOrStream(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return isPromiseLike(value) || Symbol.asyncIterator in value;
}

/** Whether `await` would wait for a value. `instanceof` knows the promises of one realm only. */
export function isPromiseLike(value: unknown): value is PromiseLike<unknown> {
  if (typeof value !== "object" || value === null) return false;
  return "then" in value && typeof value.then === "function";
}

/**
 * Describes the first part of a value that JSON would lose; undefined for none. The recursion ends,
 * because JSON.stringify has accepted the value and refuses cycles.
 */
function findLoss(value: unknown): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value !== "object" || value === null) return undefined;
  if ("toJSON" in value && typeof value.toJSON === "function") {
    const isInvalidDate = builtInClassOf(value) === "Date" && Number.isNaN(Number(value));
    return isInvalidDate ? "an invalid Date" : undefined;
  }
  const keys = Object.keys(value);
  if (keys.length === 0) return hidesContent(value) ? describe(value) : undefined;
  for (const key of keys) {
    // `key` is one of the value's own keys.
    const loss = findLoss((value as Readonly<Record<string, unknown>>)[key]);
    if (loss !== undefined) return `${loss} in "${key}"`;
  }
  return undefined;
}

/**
 * Whether an object without fields is a built-in type whose content is not in fields: Map, Set,
 * Blob, Promise, Error, ArrayBuffer and so on.
 */
export function hidesContent(value: object): boolean {
  if (Array.isArray(value) || builtInClassOf(value) === "Object") return false;
  return !(ArrayBuffer.isView(value) && value.byteLength === 0);
}

/** The built-in class of a value, such as "Date". Unlike `instanceof`, it works across realms. */
export function builtInClassOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

function describe(value: unknown): string {
  return `a value of type ${typeof value === "object" ? builtInClassOf(value) : typeof value}`;
}

function noJson(what: string, cure = "convert it, or use a custom serde"): CodedError {
  return new CodedError("SERDE_FAILED", `${what} cannot be serialized as JSON: ${cure}`);
}
