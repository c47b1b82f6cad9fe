/** Name of the encoding that keeps the input's bytes unchanged. */
export const BINARY = "binary";

/** Whether this is an encoding of the WHATWG standard, or `binary`. */
export function isEncodingName(name: string): boolean {
  try {
    return name === BINARY || new TextDecoder(name).encoding !== "";
  } catch {
    // TextDecoder throws only for an unknown encoding.
    return false;
  }
}
