import { decodeUtf8Strict, inertText, looksBinary } from "@stratalog/base";
import { schemaFrameOf } from "@stratalog/record-batch";

/** A key or value for people: inert text, `#12 {"a":1}` for JSON behind a schema id, or `hex 00 2a`. */
export function shownBytes(bytes: Uint8Array): string {
  const frame = schemaFrameOf(bytes);
  const payload = frame?.payload ?? bytes;
  const text = looksBinary(payload) ? undefined : decodeUtf8Strict(payload);
  if (text !== undefined && frame === undefined) return inertText(text);
  if (text !== undefined && /^[{[]/.test(text)) return `#${frame?.schemaId} ${inertText(text)}`;
  return `hex${Buffer.from(bytes).toString("hex").replace(/../g, " $&")}`;
}
