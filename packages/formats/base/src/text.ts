// The Encoding standard is available on every platform but not part of the ES library. It is
// declared here, so that packages without Node's types can encode texts.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
// `ignoreBOM: true` keeps a leading byte order mark in the text; the default would strip it.
const decoder = new TextDecoder("utf-8", { fatal: false, ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Encodes a text as UTF-8; lone surrogates become U+FFFD. */
export function encodeUtf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes UTF-8; malformed sequences become U+FFFD. */
export function decodeUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** `decodeUtf8` of `bytes[start, end)`. For a Buffer it is faster, and needs no view. */
export function decodeUtf8Range(bytes: Uint8Array, start: number, end: number): string {
  return bufferText(bytes, start, end) ?? decoder.decode(bytes.subarray(start, end));
}

/**
 * Undefined unless the bytes are a Buffer with ordinary text. No standard says how a Buffer treats
 * malformed bytes or a byte order mark, which begins with 0xEF.
 */
function bufferText(bytes: Uint8Array, start: number, end: number): string | undefined {
  if (!("readUInt8" in bytes) || bytes[start] === 0xef) return undefined;
  const buffer: { toString(encoding: undefined, start: number, end: number): string } = bytes;
  const text = buffer.toString(undefined, start, end);
  return text.includes("\uFFFD") ? undefined : text;
}

/** Decodes a text; malformed sequences become U+FFFD. Throws if the platform lacks `encoding`. */
export function decodeText(bytes: Uint8Array, encoding: string): string {
  return new TextDecoder(encoding, { fatal: false, ignoreBOM: true }).decode(bytes);
}

/** Decodes UTF-8; undefined when it is malformed. */
export function decodeUtf8Strict(bytes: Uint8Array): string | undefined {
  try {
    return bufferText(bytes, 0, bytes.length) ?? strictDecoder.decode(bytes);
  } catch {
    // A fatal decoder throws only for malformed bytes.
    return undefined;
  }
}

/** Encodes bytes as base64, also where there is no Buffer. */
export function encodeBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** Decodes base64; undefined when it is malformed. */
export function decodeBase64(text: string): Uint8Array<ArrayBuffer> | undefined {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    // `fromBase64` throws only for malformed text.
    return undefined;
  }
}
