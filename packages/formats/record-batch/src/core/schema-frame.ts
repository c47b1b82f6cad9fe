import { readUint32 } from "./integers.ts";

/** A key or value as the serializers of a schema registry write it. */
export interface SchemaFrame {
  /** The id of its schema in the registry. */
  readonly schemaId: number;
  /** A view of what follows the id: JSON, Avro or Protobuf. */
  readonly payload: Uint8Array;
}

/** Confluent's wire format begins with a zero byte and an id of four bytes, big-endian. */
const FRAME_HEADER_BYTES = 5;
const SCHEMA_ID_MAX = 0x7fff_ffff;

/**
 * Splits bytes that begin like a registry's frame; undefined for all others. Other binary data can
 * begin the same way, so only a payload that decodes proves that it is one.
 */
export function schemaFrameOf(bytes: Uint8Array): SchemaFrame | undefined {
  if (bytes.length < FRAME_HEADER_BYTES || bytes[0] !== 0) return undefined;
  const schemaId = readUint32(bytes, 1);
  // Registries count from 1. Small numbers of eight bytes would all show as schema 0.
  if (schemaId === 0 || schemaId > SCHEMA_ID_MAX) return undefined;
  return { schemaId, payload: bytes.subarray(FRAME_HEADER_BYTES) };
}

/** A payload behind the id of its schema. */
export function withSchemaId(schemaId: number, payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER_BYTES + payload.length);
  new DataView(bytes.buffer).setUint32(1, schemaId);
  bytes.set(payload, FRAME_HEADER_BYTES);
  return bytes;
}
