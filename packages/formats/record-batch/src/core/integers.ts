// Integers without a DataView, which would cost more per batch or record than the shifts:
// big-endian ones of record batches, and little-endian ones of compressed records. Callers check that
// the bytes exist; a read past the end returns 0.

const UINT32_RANGE = 0x1_0000_0000;

export function readInt16(bytes: Uint8Array, position: number): number {
  return ((readUint8(bytes, position) << 24) >> 16) | readUint8(bytes, position + 1);
}

export function readInt32(bytes: Uint8Array, position: number): number {
  // A function that reads many fields would exceed V8's inlining budget with a call for each byte.
  return (
    ((bytes[position] as number) << 24) |
    ((bytes[position + 1] as number) << 16) |
    ((bytes[position + 2] as number) << 8) |
    (bytes[position + 3] as number)
  );
}

export function readUint32(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position) >>> 0;
}

/** A 64-bit integer as a number; exact within the safe integers, rounded outside. */
export function readInt64(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position) * UINT32_RANGE + readUint32(bytes, position + 4);
}

/** `readInt64` for a loop over many batches, where one DataView pays for itself. */
export function int64At(view: DataView, position: number): number {
  return view.getInt32(position) * UINT32_RANGE + view.getUint32(position + 4);
}

export function readUint8(bytes: Uint8Array, position: number): number {
  return bytes[position] ?? 0;
}

/** An unsigned little-endian integer of 1 to 4 bytes. */
export function readLittleEndian(bytes: Uint8Array, position: number, sizeBytes: number): number {
  let value = 0;
  for (let index = sizeBytes - 1; index >= 0; index--) {
    value = value * 256 + readUint8(bytes, position + index);
  }
  return value;
}

/** Writes the low 16 bits of an integer. */
export function writeInt16(bytes: Uint8Array, position: number, value: number): void {
  bytes[position] = value >>> 8;
  bytes[position + 1] = value;
}

/** Writes the low 32 bits of an integer. */
export function writeInt32(bytes: Uint8Array, position: number, value: number): void {
  bytes[position] = value >>> 24;
  bytes[position + 1] = value >>> 16;
  bytes[position + 2] = value >>> 8;
  bytes[position + 3] = value;
}

/** Writes a safe integer as 64 bits. */
export function writeInt64(bytes: Uint8Array, position: number, value: number): void {
  const high = Math.floor(value / UINT32_RANGE);
  writeInt32(bytes, position, high);
  writeInt32(bytes, position + 4, value - high * UINT32_RANGE);
}
