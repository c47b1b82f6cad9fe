import { decodeUtf8Strict, looksBinary } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";

/** A long such as a time in milliseconds begins like the frame of a schema registry. */
const LONG_BYTES = 8;
/** The last byte of an object, a list and a string of JSON, by their first. */
const JSON_ENDS = new Map([
  [0x7b, 0x7d],
  [0x5b, 0x5d],
  [0x22, 0x22],
]);

/** A key or value without what a schema registry's serializer puts before it. */
export interface ByteContent {
  readonly schemaId: number | undefined;
  readonly payload: Uint8Array;
  /** Behind a schema id only JSON is text; all else is Avro or Protobuf. */
  readonly mayBeText: boolean;
}

export function unframed(bytes: Uint8Array): ByteContent {
  const frame = schemaFrameOf(bytes);
  const mayBeText = frame === undefined || hasJsonEnds(frame.payload);
  if (frame !== undefined && (mayBeText || bytes.length !== LONG_BYTES))
    return { ...frame, mayBeText };
  return { schemaId: undefined, payload: bytes, mayBeText };
}

/** The text of a key or value, also behind a schema id; undefined when it is binary. */
export function contentText(bytes: Uint8Array): string | undefined {
  const { payload, mayBeText } = unframed(bytes);
  return mayBeText ? plainText(payload) : undefined;
}

/** The text that these very bytes are; undefined when they are binary. */
export function plainText(bytes: Uint8Array): string | undefined {
  return looksBinary(bytes) ? undefined : decodeUtf8Strict(bytes);
}

function hasJsonEnds(payload: Uint8Array): boolean {
  const isInk = (byte: number): boolean => byte > 0x20;
  const last = JSON_ENDS.get(payload.find(isInk) ?? 0);
  return last !== undefined && last === payload.findLast(isInk);
}
