import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { bufferBytes } from "./buffer-source.ts";
import { jsonForm } from "./json-form.ts";

/**
 * Turns values into bytes and back. `null` stays null on the way in and on the way out. Text from
 * `serialize` is written as UTF-8, which costs less than returning its bytes.
 */
export interface Serde<T> {
  /** May throw anything; the caller gets SERDE_FAILED with that as its cause. */
  serialize(value: T): Uint8Array | string | null;
  /** The bytes are a view of a batch: copy what must outlive the record. */
  deserialize(bytes: Uint8Array): T;
}

type Serialized = Uint8Array | string | null;

/** What a producer needs of a serde. It may answer with a promise, as a schema registry's does. */
export interface Serializer<T> {
  /** Records keep the order of their calls, whichever promise resolves first. */
  serialize(value: T): Serialized | PromiseLike<Serialized>;
  deserialize?(bytes: Uint8Array): T | PromiseLike<T>;
}

/** What a reader needs of a serde. Where it answers with a promise, so does `record.value`. */
export interface Deserializer<T> {
  deserialize(bytes: Uint8Array): T;
  serialize?(value: T | Awaited<T>): Serialized | PromiseLike<Serialized>;
}

/** The part of a Standard Schema validator that is used here; it must answer synchronously. */
export interface StandardSchema<Output = unknown> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: unknown; readonly output: Output } | undefined;
  };
}

/** Bytes as they are. */
export const bytes: Serde<Uint8Array> = {
  serialize: (value) => value,
  deserialize: (value) => value,
};

/** Text in UTF-8. */
export const string: Serde<string> = {
  serialize: (value) => value,
  deserialize(value) {
    const text = decodeUtf8Strict(value);
    if (text === undefined) throw new CodedError("SERDE_FAILED", "the bytes are no UTF-8 text");
    return text;
  },
};

/** JSON, checked by a Standard Schema validator (zod, valibot, arktype, …) both ways when given. */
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
    throw new CodedError("SERDE_FAILED", "the validator must answer synchronously");
  }
  if ("issues" in result && Array.isArray(result.issues) && result.issues.length > 0) {
    const first: unknown = result.issues[0];
    const message =
      typeof first === "object" && first !== null && "message" in first
        ? String(first.message)
        : "invalid";
    throw new CodedError("SERDE_FAILED", `the validator refused the value: ${message}`);
  }
  // A result without issues has the output in `value`, by the Standard Schema.
  return ("value" in result ? result.value : undefined) as T;
}
