import { encodeUtf8 } from "@stratalog/base";
import { isPerRecord, perRecord, serdeFor } from "../../core/per-record.ts";
import type { Serializer } from "../../core/serde.ts";
import { encodeField } from "../producer/field-encoding.ts";

/** A key or value that the serde of a queue has written; the producer's serde must not see it. */
class SerializedBytes extends Uint8Array {}

/** Serializes a key or value into bytes that `unlessSerialized` passes on. */
export async function serializeOnce<T>(
  field: T | null | undefined,
  serde: Serializer<T> | undefined,
): Promise<Uint8Array | null> {
  const encoded = encodeField(field, serde, encodeUtf8);
  const bytes = encoded instanceof Promise ? await encoded : encoded;
  return bytes === null ? null : new SerializedBytes(bytes);
}

/** The serde, for all but the results of `serializeOnce`. */
export function unlessSerialized(serde: Serializer<unknown>): Serializer<unknown> {
  if (isPerRecord(serde)) return perRecord((record) => unlessSerialized(serdeFor(serde, record)));
  return {
    serialize: (field) => (field instanceof SerializedBytes ? field : serde.serialize(field)),
  };
}
