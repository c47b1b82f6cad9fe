import { readUint32 } from "@stratalog/record-batch";

const WORD = 0x1_0000_0000;

/** A big-endian 16-bit unsigned integer. Callers check positions. */
export function readUint16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

/** A 64-bit unsigned integer. Values above 2^53 are not exact, and callers refuse them. */
export function readUint64(bytes: Uint8Array, at: number): number {
  return readUint32(bytes, at) * WORD + readUint32(bytes, at + 4);
}

/** The next multiple of `unit`, a power of two, at or above `value`. */
export function alignUp(value: number, unit: number): number {
  return Math.ceil(value / unit) * unit;
}
