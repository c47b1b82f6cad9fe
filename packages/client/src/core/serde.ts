import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { bufferBytes } from "./buffer-source.ts";
import { jsonForm } from "./json-form.ts";

/**
 * A serializer and deserializer, which converts keys or values to bytes and back. `null` is passed
 * through in both directions without calling the serde.
 */
export interface Serde<T> {
  /**
   * Converts a value to bytes. A string is written as UTF-8, which is faster than encoding it
   * yourself. If this function throws, the caller gets SERDE_FAILED with the error as its cause.
   */
  serialize(value: T): Uint8Array | string | null;
  /**
   * Converts bytes to a value. The bytes are a view into a batch, so copy them if you keep them.
   */
  deserialize(bytes: Uint8Array): T;
}

/** What a serializer returns: bytes, a string to write as UTF-8, or null. */
type Serialized = Uint8Array | string | null;

/** The part of a serde that a producer needs. It may be asynchronous, as with a schema registry. */
export interface Serializer<T> {
  /**
   * Converts a value to bytes. Records are sent in the order of your calls, even if their promises
   * resolve in another order.
   */
  serialize(value: T): Serialized | PromiseLike<Serialized>;
  /** Not used by producers. */
  deserialize?(bytes: Uint8Array): T | PromiseLike<T>;
}

/** The part of a serde that a reader needs. If it is asynchronous, `record.value` is a promise. */
export interface Deserializer<T> {
  /** Converts bytes to a value. */
  deserialize(bytes: Uint8Array): T;
  /** Not used by readers. */
  serialize?(value: T | Awaited<T>): Serialized | PromiseLike<Serialized>;
}

/** A validator that implements Standard Schema, such as a zod schema. It must be synchronous. */
export interface StandardSchema<Output = unknown> {
  /** The properties that the Standard Schema specification defines. */
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: unknown; readonly output: Output } | undefined;
  };
}

/** A serde that passes bytes through unchanged. */
export const bytes: Serde<Uint8Array> = {
  serialize: (value) => value,
  deserialize: (value) => value,
};

/** A serde for UTF-8 strings. Reading invalid UTF-8 fails with SERDE_FAILED. */
export const string: Serde<string> = {
  serialize: (value) => value,
  deserialize(value) {
    const text = decodeUtf8Strict(value);
    if (text === undefined) throw new CodedError("SERDE_FAILED", "the bytes are not valid UTF-8");
    return text;
  },
};

/**
 * Creates a serde for JSON. If you pass a Standard Schema validator (zod, valibot, arktype and
 * others), values are validated both when they are written and when they are read.
 */
export function json<T = unknown>(schema?: StandardSchema<T>): Serde<T> {
  return {
    serialize(value) {
      return jsonForm(schema === undefined ? value : validated(schema, value), "refused");
    },
    deserialize(value) {
      const parsed = parseJson(string.deserialize(withoutSchemaId(value)));
      // Without a validator the type is not checked.
      return schema === undefined ? (parsed as T) : validated(schema, parsed);
    },
  };
}

/** A value without a serde: text as it is, buffers and their views as their bytes, all else JSON. */
export function serializePlain(value: unknown): Uint8Array | string | null {
  if (value === null || typeof value === "string" || value instanceof Uint8Array) return value;
  return bufferBytes(value) ?? jsonForm(value, "as text");
}

/** The JSON behind a schema registry's id, or the bytes themselves: no JSON begins like an id. */
export function withoutSchemaId(value: Uint8Array): Uint8Array {
  return schemaFrameOf(value)?.payload ?? value;
}

/** Parses JSON. Throws SERDE_FAILED. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    throw new CodedError("SERDE_FAILED", `not JSON: ${String(error)}`, { cause: error });
  }
}

function validated<T>(schema: StandardSchema<T>, value: unknown): T {
  const result = schema["~standard"].validate(value);
  if (typeof result !== "object" || result === null || "then" in result) {
    throw new CodedError("SERDE_FAILED", "the validator must be synchronous");
  }
  if ("issues" in result && Array.isArray(result.issues) && result.issues.length > 0) {
    const first: unknown = result.issues[0];
    const message =
      typeof first === "object" && first !== null && "message" in first
        ? String(first.message)
        : "invalid";
    throw new CodedError("SERDE_FAILED", `the validator rejected the value: ${message}`);
  }
  // A result without issues has the output in `value`, by the Standard Schema.
  return ("value" in result ? result.value : undefined) as T;
}
