import { decodeText, decodeUtf8, encodeUtf8 } from "./text.ts";

/** A byte order mark, which is not part of the text that follows it. */
export interface ByteOrderMark {
  readonly encoding: "utf-8" | "utf-16le" | "utf-16be";
  readonly sizeBytes: number;
}

/** The byte order mark at the start of a file, if it has one. */
export function byteOrderMarkOf([a, b, c]: Uint8Array): ByteOrderMark | undefined {
  if (a === 0xef && b === 0xbb && c === 0xbf) return { encoding: "utf-8", sizeBytes: 3 };
  if (a === 0xff && b === 0xfe) return { encoding: "utf-16le", sizeBytes: 2 };
  if (a === 0xfe && b === 0xff) return { encoding: "utf-16be", sizeBytes: 2 };
  return undefined;
}

/**
 * The UTF-8 of a text file without its byte order mark. Editors on Windows save UTF-16 or UTF-8
 * with such a mark. Other bytes are returned unchanged.
 */
export function utf8OfFile(bytes: Uint8Array): Uint8Array {
  const { encoding = "utf-8", sizeBytes = 0 } = byteOrderMarkOf(bytes) ?? {};
  const text = bytes.subarray(sizeBytes);
  return encoding === "utf-8" ? text : encodeUtf8(decodeText(text, encoding));
}

/** The content of a text file; malformed bytes become U+FFFD. */
export function decodeTextFile(bytes: Uint8Array): string {
  return decodeUtf8(utf8OfFile(bytes));
}

/** False for a decoded file that had malformed bytes, or the zeros of UTF-16 without a mark. */
export function isUtf8Text(text: string): boolean {
  return !text.includes("\uFFFD") && !text.includes("\0");
}
