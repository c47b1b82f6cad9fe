import { byteOrderMarkOf, CodedError, encodeUtf8 } from "@stratalog/base";
import { BINARY } from "../shared/encoding-name.ts";

const MARK_BYTES_MAX = 3;
/** Every byte order mark begins with this byte or a higher one. */
const MARK_MIN = 0xef;

/**
 * Converts an input to UTF-8 and removes its byte order mark. The encoding is that of the mark,
 * else the named one. Bytes without either pass unchanged. Errors: INVALID_REQUEST for bytes that
 * are invalid in the encoding.
 */
export async function* utf8Of(
  chunks: AsyncIterable<Uint8Array>,
  named?: string,
): AsyncIterable<Uint8Array> {
  if (named === BINARY) {
    yield* chunks;
    return;
  }
  let decode: ((chunk?: Uint8Array) => Uint8Array) | undefined;
  for await (const chunk of withWholeStart(chunks)) {
    if (decode === undefined) {
      const mark = byteOrderMarkOf(chunk);
      const { encoding } = mark ?? new TextDecoder(named);
      decode = encoding === "utf-8" ? (same) => same ?? new Uint8Array() : decoderOf(encoding);
      yield decode(chunk.subarray(mark?.sizeBytes));
    } else yield decode(chunk);
  }
  if (decode !== undefined) yield decode();
}

/** The same bytes; the first chunk is long enough to hold a byte order mark. */
async function* withWholeStart(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let start: Uint8Array | undefined = new Uint8Array();
  for await (const chunk of chunks) {
    if (start === undefined) {
      yield chunk;
      continue;
    }
    start = Buffer.concat([start, chunk]);
    // A short line from a terminal must not wait for the next one.
    if (start.length < MARK_BYTES_MAX && (start[0] ?? MARK_MIN) >= MARK_MIN) continue;
    yield start;
    start = undefined;
  }
  if (start !== undefined) yield start;
}

/**
 * Returns a function that converts chunks to UTF-8. A chunk may end within a character; a call
 * without a chunk ends the input.
 */
function decoderOf(encoding: string): (chunk?: Uint8Array) => Uint8Array {
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (chunk) => {
    try {
      return encodeUtf8(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch (error) {
      const message = `the input is not valid ${encoding}; set its encoding with --encoding`;
      throw new CodedError("INVALID_REQUEST", message, { cause: error });
    }
  };
}
