import { invalidRequest } from "@stratalog/protocol";

/** JSON has no line break of its own, so the first one ends the head. */
const NEWLINE = 0x0a;

/** One line of JSON, followed by bytes that JSON would have to carry as base64. */
export function joinEnvelope(head: object, body: readonly Uint8Array[]): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), ...body]);
}

/** The parts of an envelope, as views. Throws INVALID_REQUEST. */
export function splitEnvelope(envelope: Uint8Array): { head: Buffer; body: Buffer } {
  const bytes = Buffer.from(envelope.buffer, envelope.byteOffset, envelope.length);
  const end = bytes.indexOf(NEWLINE);
  if (end < 0) throw invalidRequest("a message has no head");
  return { head: bytes.subarray(0, end), body: bytes.subarray(end + 1) };
}
