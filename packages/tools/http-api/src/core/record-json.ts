// Records are written as text, because parsing a JSON value would round its large numbers.
import { decodeUtf8Strict, encodeBase64, walkJson } from "@stratalog/base";
import { JsonWriter } from "./json-writer.ts";

/** How to write values. A value that does not fit its format takes the next one. */
export type ValueFormat = "json" | "text" | "base64";

/** The fields of a record that the API shows. */
export interface RecordToWrite {
  readonly partition: number;
  /** The offset. */
  readonly position: number;
  readonly timestamp: number;
  readonly keyBytes: Uint8Array | null;
  readonly valueBytes: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** CR and LF end a field of an event. Python's `splitlines` also cuts it at the others. */
const LINE_BREAK = /[\r\n\u0085\u2028\u2029]/g;

/** Writes a record. It has line breaks only where a JSON value has them as white space. */
export function writeRecord(
  out: JsonWriter,
  record: RecordToWrite,
  format: ValueFormat,
  revision?: string,
): void {
  const { partition, position, timestamp, keyBytes, valueBytes, headers } = record;
  // Joining these pieces first would take longer than writing them.
  out.text('{"partition":');
  out.text(String(partition));
  out.text(',"offset":"');
  out.text(String(position));
  out.text('","timestamp":');
  out.text(String(timestamp));
  if (revision !== undefined) out.text(`,"revision":"${revision}"`);
  writeTextMember(out, ',"key":', ',"keyBase64":', keyBytes);
  out.text(',"headers":[');
  for (const [at, { key, value }] of headers.entries()) {
    out.text(`${at === 0 ? "" : ","}{"key":${JSON.stringify(key)},`);
    writeTextMember(out, '"value":', '"base64":', value);
    out.text("}");
  }
  out.text("],");
  if (valueBytes === null) out.text('"deleted":true');
  else writeValueMember(out, valueBytes, format);
  out.text("}");
}

/** What `writeRecord` writes. */
export function recordJson(record: RecordToWrite, format: ValueFormat, revision?: string): string {
  return JsonWriter.textOf((out) => writeRecord(out, record, format, revision));
}

/** One member of a JSON object: `value`, `text` or `base64`. */
export function valueMember(bytes: Uint8Array, format: ValueFormat): string {
  return JsonWriter.textOf((out) => writeValueMember(out, bytes, format));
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

function writeValueMember(out: JsonWriter, bytes: Uint8Array, format: ValueFormat): void {
  if (format === "base64") return out.text(`"base64":"${encodeBase64(bytes)}"`);
  if (format === "text" || !walkJson(decodeUtf8Strict(bytes) ?? "")) {
    return writeTextMember(out, '"text":', '"base64":', bytes);
  }
  out.text('"value":');
  out.bytes(bytes);
}

/** Each name comes with its punctuation. */
function writeTextMember(
  out: JsonWriter,
  name: string,
  base64Name: string,
  bytes: Uint8Array | null,
): void {
  const start = out.length;
  out.text(name);
  if (bytes === null) return out.text("null");
  if (out.quoted(bytes)) return;
  out.cutTo(start);
  out.text(`${base64Name}"${encodeBase64(bytes)}"`);
}
