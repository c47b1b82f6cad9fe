import { CodedError } from "@stratalog/base";

const LINE_BYTES_MAX = 64 * 1024 * 1024;
const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/**
 * Splits a stream of bytes into lines without their line ends; the last line needs none. Yields all
 * lines of a chunk together, because an await for each line would dominate the cost. A record may
 * hold any byte but a newline. Errors: INVALID_REQUEST for a line of more than 64 MiB, which no
 * batch can hold.
 */
export async function* splitLines(
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterable<readonly Uint8Array[]> {
  let rest: Uint8Array[] = [];
  let restBytes = 0;
  for await (const chunk of chunks) {
    const lines: Uint8Array[] = [];
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      const last = chunk.subarray(start, end);
      lines.push(withoutReturn(restBytes === 0 ? last : Buffer.concat([...rest, last])));
      if (restBytes > 0) [rest, restBytes] = [[], 0];
      start = end + 1;
    }
    if (start < chunk.length) {
      rest.push(chunk.subarray(start));
      restBytes += chunk.length - start;
    }
    if (lines.length > 0) yield lines;
    if (restBytes > LINE_BYTES_MAX) {
      throw new CodedError("INVALID_REQUEST", "a line of the input is longer than 64 MiB");
    }
  }
  if (restBytes > 0) yield [withoutReturn(Buffer.concat(rest))];
}

function withoutReturn(line: Uint8Array): Uint8Array {
  return line[line.length - 1] === CARRIAGE_RETURN ? line.subarray(0, -1) : line;
}
