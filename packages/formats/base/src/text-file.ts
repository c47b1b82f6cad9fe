import { decodeText, decodeUtf8, encodeUtf8 } from "./text.ts";

/** Encoding of a text file, from its first bytes. */
export interface TextStart {
  readonly encoding: "utf-8" | "utf-16le" | "utf-16be";
  /** Size of the byte order mark, which is not part of the text. */
  readonly markBytes: number;
}

/**
 * Detects the encoding by the byte order mark, else by the zero bytes that UTF-16 has between
 * letters of European languages. Four bytes are enough.
 */
export function textStart(bytes: Uint8Array): TextStart {
  const [a, b, c, d] = bytes;
  if (a === 0xef && b === 0xbb && c === 0xbf) return { encoding: "utf-8", markBytes: 3 };
  if (a === 0xff && b === 0xfe) return { encoding: "utf-16le", markBytes: 2 };
  if (a === 0xfe && b === 0xff) return { encoding: "utf-16be", markBytes: 2 };
  if (b === 0 && d === 0 && a !== 0 && c !== 0) return { encoding: "utf-16le", markBytes: 0 };
  if (a === 0 && c === 0 && b !== 0 && d !== 0) return { encoding: "utf-16be", markBytes: 0 };
  return { encoding: "utf-8", markBytes: 0 };
}

/**
 * The UTF-8 of a text file without its byte order mark. Editors on Windows save UTF-16, or UTF-8
 * with a mark. Other bytes are returned unchanged.
 */
export function utf8OfFile(bytes: Uint8Array): Uint8Array {
  const { encoding, markBytes } = textStart(bytes);
  const text = bytes.subarray(markBytes);
  return encoding === "utf-8" ? text : encodeUtf8(decodeText(text, encoding));
}

/** The content of a text file; malformed bytes become U+FFFD. */
export function decodeTextFile(bytes: Uint8Array): string {
  return decodeUtf8(utf8OfFile(bytes));
}
