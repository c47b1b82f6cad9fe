import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";
import { bufferBytes } from "./buffer-source.ts";
import { exactJson } from "./exact-json.ts";
import { jsonForm } from "./json-form.ts";
import { schemaWriter } from "./schema-writer.ts";
import { type StandardSchema, validated } from "./standard-schema.ts";

/**
 * A serializer and deserializer, which converts keys or values to bytes and back. `null` is passed
 * through in both directions without calling the serde, unless you wrap it in {@link nonNull}.
 */
export interface Serde<T> {
  /**
   * Converts a value to bytes. A string is written as UTF-8, which is faster than encoding it
   * yourself. If this function throws, the caller gets SERDE_FAILED with the error as its cause.
   */
  serialize(value: T): Uint8Array | string | null;
  /** Converts bytes to a value. They may be a view into a batch, so copy them if you keep them. */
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

/** A serializer, a deserializer, or both. */
export type AnySerde =
  Pick<Serializer<never>, "serialize"> | Pick<Deserializer<unknown>, "deserialize">;

/** A serde whose writers pass a schema's input type, and whose readers get its output type. */
export interface SchemaSerde<Output, Input> extends Serde<Output> {
  /** Validates a value and converts it to JSON. */
  serialize(value: Input): string;
  /** Lets this serde stand wherever a `Serde<Output>` is expected. */
  serialize(value: Output): string;
  /** Exists only in the type, and tells producers, queues and streams what they accept. */
  readonly "~input"?: { readonly input: Input };
}

/** The options of {@link json}. */
export interface JsonOptions {
  /**
   * Pass true if readers use the same schema. Values are then stored untransformed, and one that
   * could not be read back is rejected. Pass false to store the schema's output, for readers that do
   * not use the schema.
   */
  readonly roundTrip: boolean;
}

/** On a `deserialize` that reads text: its part after the decoding. `nonNull` keeps this mark. */
const FROM_TEXT = Symbol.for("stratalog.fromText");

/** On both functions of `json()` without a schema, since a copy may replace either. */
const PLAIN_JSON = Symbol.for("stratalog.plainJson");

/** Makes `json()` refuse a value that it would read back changed. Other serdes are unaffected. */
export function withExactJson<T>(serde: Serde<T>): Serde<T> {
  const isPlain = (name: keyof Serde<T>): boolean => PLAIN_JSON in Object(serde[name]);
  return isPlain("serialize") && isPlain("deserialize")
    ? { ...serde, serialize: exactJson }
    : serde;
}

/** What `string` and `json` make of a text. Undefined for other serdes. */
export function textReaderOf<T>(
  serde: Pick<Deserializer<T>, "deserialize">,
): ((text: string) => T) | undefined {
  // A serde without the method must fail where it is called, with SERDE_FAILED.
  return (serde.deserialize as { [FROM_TEXT]?: (text: string) => T } | undefined)?.[FROM_TEXT];
}

/** Whether a serde may pass its bytes on to the application, as any but `string` and `json` may. */
export function mayKeepBytes(serde: Pick<Deserializer<unknown>, "deserialize">): boolean {
  return textReaderOf(serde) === undefined;
}

function strictText(value: Uint8Array): string {
  const text = decodeUtf8Strict(value);
  if (text === undefined) throw new CodedError("SERDE_FAILED", "the bytes are not valid UTF-8");
  return text;
}

/** A serde that passes bytes through unchanged. */
export const bytes: Serde<Uint8Array> = {
  serialize: (value) => value,
  deserialize: (value) => value,
};

/** A serde for UTF-8 strings. Reading invalid UTF-8 fails with SERDE_FAILED. */
export const string: Serde<string> = {
  serialize: (value) => value,
  deserialize: Object.assign(strictText, { [FROM_TEXT]: (text: string) => text }),
};

/**
 * Creates a serde for JSON with a Standard Schema validator (zod, valibot, arktype and others).
 * Values are validated both when they are written and when they are read.
 */
export function json<Output, Input = Output>(
  schema: StandardSchema<Output, Input>,
  options: JsonOptions,
): SchemaSerde<Output, Input>;
/**
 * Creates a serde for JSON. Without a schema, the type `T` is not checked. With one, the serde stores
 * the schema's output, and refuses a value that the same schema would then reject or convert again.
 */
export function json<T = unknown>(schema?: StandardSchema<T>): Serde<T>;
export function json<T>(schema?: StandardSchema<T>, options?: JsonOptions): Serde<T> {
  const roundTrip = roundTripOf(schema, options);
  const fromText = (text: string): T => {
    const parsed = parseJson(text);
    // Without a validator the type is not checked.
    return schema === undefined ? (parsed as T) : validated(schema, parsed);
  };
  const deserialize = (value: Uint8Array): T => fromText(strictText(withoutSchemaId(value)));
  Object.assign(deserialize, { [FROM_TEXT]: fromText });
  if (schema !== undefined) return { serialize: schemaWriter(schema, roundTrip), deserialize };
  const serialize = (value: T): string => jsonForm(value, "refused");
  for (const each of [serialize, deserialize]) Object.assign(each, { [PLAIN_JSON]: true });
  return { serialize, deserialize };
}

/** A value without a serde: text as it is, buffers and their views as their bytes, all else JSON. */
export function serializePlain(value: unknown): Uint8Array | string | null {
  if (value === null || typeof value === "string" || value instanceof Uint8Array) return value;
  return bufferBytes(value) ?? jsonForm(value, "as text");
}

/** Refuses a bigint key without a serde. Its digits alone would differ from stored keys, which have quotes. */
export function checkKey(key: unknown, serde?: object): void {
  if (typeof key !== "bigint" || serde !== undefined) return;
  throw new CodedError(
    "SERDE_FAILED",
    "a bigint key would be stored with quotes, as another key than the same number or string: " +
      "pass String(id), or JSON.stringify(String(id)) if the topic has such keys already",
  );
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

function roundTripOf(schema: unknown, options: JsonOptions | undefined): boolean | undefined {
  // `schemas.map(json)` passes an index, and the same call over an object's fields a name.
  if (typeof options !== "boolean" && (typeof options !== "object" || options === null))
    return undefined;
  const { roundTrip, ...others } = options;
  const isValid = typeof roundTrip === "boolean" && Object.keys(others).length === 0;
  if (isValid && schema !== undefined) return roundTrip;
  const message = "json: pass a schema, and then { roundTrip: true } or { roundTrip: false }";
  throw new CodedError("INVALID_CONFIG", message);
}
