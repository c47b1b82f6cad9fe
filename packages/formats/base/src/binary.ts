/** Tab, line feed, form feed, carriage return, and the escape of coloured log lines. */
const TEXT_CONTROLS = new Set([0x09, 0x0a, 0x0c, 0x0d, 0x1b]);
/** Numbers, Avro and Protobuf begin with a zero, a tag or a length. */
const START_BYTES = 2;
const CONTROL_SHARE_MAX = 0.1;

/**
 * Whether bytes are binary although they may be valid UTF-8, as all bytes below 128 are. A stray
 * control character within a text leaves it a text.
 */
export function looksBinary(bytes: Uint8Array): boolean {
  let controlCount = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0;
    if (byte >= 0x20 || TEXT_CONTROLS.has(byte)) continue;
    if (at < START_BYTES) return true;
    controlCount++;
  }
  return controlCount > bytes.length * CONTROL_SHARE_MAX;
}
