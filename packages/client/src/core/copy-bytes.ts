/** A copy with a buffer of its own. A Buffer stays a Buffer, although its `slice` copies nothing. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(bytes);
}
