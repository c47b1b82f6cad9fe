import type { LzOutput } from "./lz-output.ts";

/** This value in a 4-bit length field means that the length continues in the following bytes. */
export const LONG_LENGTH = 15;
/** The shortest match. */
export const MATCH_BYTES_MIN = 4;

/**
 * Decodes the LZ4 block in `input[start, end)`. False when it is damaged or the output is at its
 * limit.
 *
 * A block is a series of sequences. Each has a token byte, literal bytes, and a match: a repetition
 * of earlier output, given by a 2-byte distance. The token's high 4 bits are the length of the
 * literals, and its low 4 bits the length of the match minus `MATCH_BYTES_MIN`.
 */
export function decodeLz4Block(
  input: Uint8Array,
  start: number,
  end: number,
  output: LzOutput,
): boolean {
  let position = start;
  while (position < end) {
    const token = input[position++] as number;
    let literalBytes = token >>> 4;
    if (literalBytes === LONG_LENGTH) {
      let byte: number;
      do {
        byte = input[position++] ?? 0;
        literalBytes += byte;
      } while (byte === 255);
    }
    const literalEnd = position + literalBytes;
    if (literalEnd > end || !output.appendLiteral(input, position, literalEnd)) return false;
    // The last sequence has no match.
    if (literalEnd === end) return true;
    const distance = (input[literalEnd] ?? 0) | ((input[literalEnd + 1] ?? 0) << 8);
    position = literalEnd + 2;
    let matchBytes = token & LONG_LENGTH;
    if (matchBytes === LONG_LENGTH) {
      let byte: number;
      do {
        byte = input[position++] ?? 0;
        matchBytes += byte;
      } while (byte === 255);
    }
    if (!output.appendRepeated(distance, matchBytes + MATCH_BYTES_MIN)) return false;
  }
  return false;
}
