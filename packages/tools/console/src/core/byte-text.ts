import { encodeUtf8 } from "@stratalog/base";
import type { DecodedPart } from "@stratalog/schemas";
import { unframed, plainText } from "./byte-content.ts";

const DUMP_ROW_BYTES = 8;
/** Control and direction characters, which would hide or reorder text; not tab and line feed. */
const INVISIBLE = /[^\P{Cc}\t\n]|[\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;

const codeOf = (character: string): string => character.charCodeAt(0).toString(16).padStart(4, "0");

/** Text of a client for the page, with a mark in place of each invisible character. */
export function visible(text: string): string {
  return text.replace(INVISIBLE, (character) => `‹U+${codeOf(character).toUpperCase()}›`);
}

/** JSON on one line, with invisible characters escaped: safe for a terminal or a program. */
export function visibleJson(value: unknown): string {
  return JSON.stringify(value).replace(INVISIBLE, (character) => `\\u${codeOf(character)}`);
}

export function hexText(bytes: Uint8Array, separator = ""): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(separator);
}

/** Rows of position, hex and ASCII. `position` is that of the first byte. */
export function hexDump(bytes: Uint8Array, position: number): string {
  const rows: string[] = [];
  for (let at = 0; at < bytes.length; at += DUMP_ROW_BYTES) {
    const row = bytes.subarray(at, at + DUMP_ROW_BYTES);
    const ascii = String.fromCharCode(...row).replace(/[^ -~]/g, "·");
    const place = (position + at).toString(16).padStart(6, "0");
    rows.push(`${place}  ${hexText(row, " ").padEnd(3 * DUMP_ROW_BYTES)} ${ascii}`);
  }
  return rows.join("\n");
}

/** The beginning of a key or value. */
export interface Preview {
  readonly kind: "null" | "text" | "binary";
  /** What follows the schema id, if there is one. */
  readonly text: string;
  readonly schemaId?: number | undefined;
}

export function previewOf(
  bytes: Uint8Array | null,
  bytesMax: number,
  decoded?: DecodedPart,
): Preview {
  if (bytes === null) return { kind: "null", text: "" };
  // By way of bytes, because a slice of the JSON would keep all of it in memory.
  const { schemaId, payload, mayBeText } =
    decoded?.json === undefined
      ? unframed(bytes)
      : { ...decoded, payload: encodeUtf8(decoded.json.slice(0, bytesMax + 1)), mayBeText: true };
  const start = payload.subarray(0, characterStart(payload, bytesMax));
  const text = mayBeText ? plainText(start) : undefined;
  const rest = start.length < payload.length ? "…" : "";
  if (text !== undefined) return { kind: "text", text: text + rest, schemaId };
  return { kind: "binary", text: hexText(start, " ") + rest, schemaId };
}

/** The nearest position up to `position` at which UTF-8 can be cut. */
function characterStart(bytes: Uint8Array, position: number): number {
  let start = position;
  while (start > position - 3 && ((bytes[start] ?? 0) & 0xc0) === 0x80) start--;
  return start;
}
