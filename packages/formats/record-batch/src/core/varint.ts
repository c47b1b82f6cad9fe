// Varints as in protocol buffers: seven bits per byte, low bits first, zigzag-encoded so that small
// negative numbers stay short. A 32-bit varint has at most 5 bytes, a 64-bit one at most 10.

const INT32_MAX = 0x7fff_ffff;
const INT32_MIN = -0x8000_0000;

/** Size of a 32-bit integer as a varint. */
export function varintBytes(value: number): number {
  const zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
  if (zigzag < 0x80) return 1;
  if (zigzag < 0x4000) return 2;
  if (zigzag < 0x20_0000) return 3;
  return zigzag < 0x1000_0000 ? 4 : 5;
}

/**
 * Writes a 32-bit integer; returns the position after it. The caller must have reserved the space.
 */
export function writeVarint(bytes: Uint8Array, position: number, value: number): number {
  let rest = ((value << 1) ^ (value >> 31)) >>> 0;
  let next = position;
  while (rest >= 0x80) {
    bytes[next++] = rest | 0x80;
    rest >>>= 7;
  }
  bytes[next++] = rest;
  return next;
}

/** Zigzag encoding beyond 32 bits. The result is exact for magnitudes up to 2^52 - 1. */
function zigzagOf(value: number): number {
  return value >= 0 ? value * 2 : -value * 2 - 1;
}

/** Size of an integer as a varint; its magnitude is at most 2^52 - 1. */
export function varlongBytes(value: number): number {
  if (value <= INT32_MAX && value >= INT32_MIN) return varintBytes(value);
  let count = 1;
  for (let rest = zigzagOf(value); rest >= 0x80; rest = Math.floor(rest / 0x80)) count++;
  return count;
}

/** Writes an integer whose magnitude is at most 2^52 - 1; returns the position after it. */
export function writeVarlong(bytes: Uint8Array, position: number, value: number): number {
  if (value <= INT32_MAX && value >= INT32_MIN) return writeVarint(bytes, position, value);
  let rest = zigzagOf(value);
  let next = position;
  while (rest >= 0x80) {
    bytes[next++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  bytes[next++] = rest;
  return next;
}
