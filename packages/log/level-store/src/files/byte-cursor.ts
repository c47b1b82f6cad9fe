import { ByteReader } from "@stratalog/base";

/** The bytes do not follow their format. */
export class FormatError extends Error {}

/** Reads LevelDB's little-endian integers. Throws FormatError at the end of the bytes. */
export class ByteCursor extends ByteReader {
  override varint(): number {
    const value = super.varint();
    if (this.ok) return value;
    throw new FormatError(this.remaining > 0 ? "a number is too long" : "ends too early");
  }

  override bytes(count: number): Uint8Array {
    if (count > this.remaining) throw new FormatError("ends too early");
    return super.bytes(count);
  }
}

/** An unsigned little-endian integer of four bytes. */
export function uint32At(bytes: Uint8Array, position: number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return view.getUint32(position, true);
}
