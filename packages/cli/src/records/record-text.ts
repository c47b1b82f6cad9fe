import { isUtf8 } from "node:buffer";
import { decodeUtf8Range, encodeUtf8 } from "@stratalog/base";
import type { DecodedPart } from "@stratalog/schemas";
import type { DecodedParts } from "./schemas/record-decoding.ts";

const NO_BYTES = new Uint8Array();

/** A record as consume and replay print it. */
export interface PrintedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** Bytes as JSON: a string when they are UTF-8, else base64 in an object. */
export function jsonOf(bytes: Uint8Array | null): unknown {
  if (bytes === null) return null;
  // A strict decoder would throw for each binary value, which costs more than the whole record.
  if (isUtf8(bytes)) return decodeUtf8Range(bytes, 0, bytes.length);
  return { base64: Buffer.from(bytes).toString("base64") };
}

/** A decoded key or value keeps its bytes beside its JSON, so that a copy of it is exact. */
function partAsJson(bytes: Uint8Array | null, decoded: DecodedPart | undefined): string {
  if (bytes === null || decoded?.json === undefined) return JSON.stringify(jsonOf(bytes));
  const { schemaId, message, json } = decoded;
  const labels = JSON.stringify({ schemaId, message }).slice(1, -1);
  return `{${labels},"json":${json},"base64":"${Buffer.from(bytes).toString("base64")}"}`;
}

/**
 * The record as one line of JSON. The offset is a string, since it may exceed the exact integers of
 * a JSON parser.
 */
export function recordAsJson(record: PrintedRecord, decoded?: DecodedParts): string {
  const { topic, partition, offset, timestampMs, key, value, headers } = record;
  const place = `"topic":${JSON.stringify(topic)},"partition":${partition},"offset":"${offset}"`;
  // Decoded JSON is joined as text, because parsing would round its numbers.
  const parts = `"key":${partAsJson(key, decoded?.key)},"value":${partAsJson(value, decoded?.value)}`;
  return `{${place},"timestamp":${timestampMs},${parts},"headers":${headersAsJson(headers)}}`;
}

function headersAsJson(headers: PrintedRecord["headers"]): string {
  if (headers.length === 0) return "[]";
  return JSON.stringify(headers.map(({ key, value }) => ({ key, value: jsonOf(value) })));
}

/** The fields of a record's plain line: key and value, or the value alone without a key. */
export function recordAsFields(
  record: Pick<PrintedRecord, "key" | "value">,
  decoded?: DecodedParts,
): readonly Uint8Array[] {
  const key = decoded?.key?.json === undefined ? record.key : encodeUtf8(decoded.key.json);
  const value = decoded?.value?.json === undefined ? record.value : encodeUtf8(decoded.value.json);
  return key === null ? [value ?? NO_BYTES] : [key, value ?? NO_BYTES];
}
