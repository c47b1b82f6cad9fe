// Confluent's serializers write a value of the type `bytes` without its length if it is the whole
// key or value, also for a decimal. KafkaJS's client writes the length, as Avro specifies.
import type { AvroType, Decimal } from "./avro-type.ts";

type Bytes = Extract<AvroType, { kind: "bytes" }>;

/** Whether a type is `bytes`, and not `fixed`. */
export function isVariableBytes(type: AvroType): type is Bytes & { readonly size?: undefined } {
  return type.kind === "bytes" && type.size === undefined;
}

/** Whether a payload that is one decimal is read as a length followed by the number. */
export function beginsWithLength(payload: Uint8Array, decimal: Decimal | undefined): boolean {
  if (decimal === undefined || decimal.isFromConnect) return false;
  return payload.length > 1 && payload.length <= 64 && payload[0] === 2 * (payload.length - 1);
}
