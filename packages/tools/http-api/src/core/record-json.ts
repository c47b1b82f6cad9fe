// Records are written as text, because parsing a JSON value would round its large numbers.
import { decodeUtf8Strict, encodeBase64, walkJson } from "@stratalog/base";

/** How to write values. A value that does not fit its format takes the next one. */
export type ValueFormat = "json" | "text" | "base64";

/** The fields of a record that the API shows. */
export interface RecordToWrite {
  readonly partition: number;
  readonly offset: bigint;
  readonly timestamp: number;
  readonly keyBytes: Uint8Array | null;
  readonly valueBytes: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** CR and LF end a field of an event. Python's `splitlines` also cuts it at the others. */
const LINE_BREAK = /[\r\n\u0085\u2028\u2029]/g;

/** A record as JSON. It has line breaks only where a JSON value has them as white space. */
export function recordJson(record: RecordToWrite, format: ValueFormat, revision?: string): string {
  const { partition, offset, timestamp, keyBytes, valueBytes } = record;
  const headers = record.headers.map(
    ({ key, value }) => `{"key":${JSON.stringify(key)},${textMember("value", "base64", value)}}`,
  );
  return (
    `{"partition":${partition},"offset":"${offset}","timestamp":${timestamp},` +
    (revision === undefined ? "" : `"revision":"${revision}",`) +
    `${textMember("key", "keyBase64", keyBytes)},"headers":[${headers.join(",")}],` +
    `${valueBytes === null ? '"deleted":true' : valueMember(valueBytes, format)}}`
  );
}

/** One member of a JSON object: `value`, `text` or `base64`. */
export function valueMember(bytes: Uint8Array, format: ValueFormat): string {
  const text = format === "base64" ? undefined : decodeUtf8Strict(bytes);
  if (text === undefined) return `"base64":"${encodeBase64(bytes)}"`;
  return format === "json" && walkJson(text) ? `"value":${text}` : `"text":${JSON.stringify(text)}`;
}

/** Adds members that are JSON already to an object, which must have a field. */
export function withMembers(fields: object, members: string): string {
  return `${JSON.stringify(fields).slice(0, -1)},${members}}`;
}

/** A server-sent event. Only records have no name, so that `onmessage` gets nothing else. */
export function serverEvent(event: {
  readonly name?: "cursor" | "caughtUp" | "problem";
  readonly id?: string | undefined;
  readonly json: string;
}): string {
  const name = event.name === undefined ? "" : `event: ${event.name}\n`;
  const id = event.id === undefined ? "" : `id: ${event.id}\n`;
  return `${name}${id}data: ${event.json.replaceAll(LINE_BREAK, withoutBreak)}\n\n`;
}

/** In JSON, CR and LF can only be white space, and the other breaks can only be in a string. */
function withoutBreak(character: string): string {
  if (character === "\r" || character === "\n") return " ";
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

function textMember(name: string, base64Name: string, bytes: Uint8Array | null): string {
  if (bytes === null) return `"${name}":null`;
  const text = decodeUtf8Strict(bytes);
  if (text === undefined) return `"${base64Name}":"${encodeBase64(bytes)}"`;
  return `"${name}":${JSON.stringify(text)}`;
}
