import { CodedError, encodeUtf8 } from "@stratalog/base";
import { checkNull } from "../core/serdes/non-null.ts";
import { bufferBytes } from "../core/serdes/buffer-source.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { type Serializer, serializePlain } from "../core/serdes/serde.ts";

/** The bytes of a key or value, or their promise. Promised bytes are in memory of their own. */
export type EncodedField = Uint8Array | null | Promise<Uint8Array | null>;

/** Short strings go into Buffer's pool, which is many times cheaper than memory of their own. */
export function pooledUtf8(text: string): Uint8Array {
  return Buffer.from(text);
}

/** Turns a key or value into bytes; `text` encodes a text. Fails with SERDE_FAILED. */
export function encodeField<T, Text = Uint8Array>(
  field: T | null | undefined,
  serde: Serializer<T> | undefined,
  text: (text: string) => Text,
): EncodedField | Text {
  if (field === null || field === undefined)
    return serde === undefined ? null : checkNull(null, serde);
  // The common cases stand apart, so that this function is small enough to be inlined.
  if (serde === undefined) {
    if (typeof field === "string") return text(field);
    if (field instanceof Uint8Array && field.length > 0) return field;
  }
  return serializeField(field, serde, text);
}

/** Like `encodeField`, but the bytes are always in memory of their own. */
export async function encodeFieldCopy<T>(
  field: T | null | undefined,
  serde: Serializer<T> | undefined,
): Promise<Uint8Array | null> {
  const encoded = encodeField(field, serde, encodeUtf8);
  return encoded instanceof Promise ? await encoded : encoded && new Uint8Array(encoded);
}

function serializeField<T, Text>(
  field: T,
  serde: Serializer<T> | undefined,
  text: (text: string) => Text,
): EncodedField | Text {
  const serialized = serde === undefined ? serializePlain(field) : serialize(field, serde);
  if (typeof serialized === "string") return text(serialized);
  const bytes = bytesOrNull(serialized);
  if (bytes !== undefined) return checkNull(bytes, serde);
  if (isPromiseLike(serialized)) return handled(awaitBytes(serialized, serde));
  throw noBytes();
}

/**
 * The value as bytes or null; undefined for other values, which JavaScript programs and casts
 * allow.
 */
export function bytesOrNull(value: unknown): Uint8Array | null | undefined {
  // The common cases first, because `bufferBytes` costs more than the rest of the encoding.
  if (value === null || (value instanceof Uint8Array && value.length > 0)) return value;
  return bufferBytes(value);
}

/** A promise that is awaited later, or never: its rejection must not end the process meanwhile. */
export function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

function serialize<T>(field: T, serde: Serializer<T>): ReturnType<Serializer<T>["serialize"]> {
  try {
    return serde.serialize(field);
  } catch (error) {
    throw serdeFailure(error);
  }
}

async function awaitBytes(
  promised: PromiseLike<unknown>,
  serde: object | undefined,
): Promise<Uint8Array | null> {
  const serialized = await Promise.resolve(promised).catch((error: unknown) => {
    throw serdeFailure(error);
  });
  if (typeof serialized === "string") return encodeUtf8(serialized);
  const bytes = bytesOrNull(serialized);
  if (bytes === undefined) throw noBytes();
  // The serde may use its buffer again while the record waits to be admitted.
  return bytes === null ? checkNull(null, serde) : new Uint8Array(bytes);
}

function serdeFailure(error: unknown): CodedError {
  if (CodedError.is(error)) return error;
  return new CodedError("SERDE_FAILED", `the serializer threw: ${String(error)}`, { cause: error });
}

function noBytes(): CodedError {
  return new CodedError("SERDE_FAILED", "the serializer must return bytes, a string or null");
}
