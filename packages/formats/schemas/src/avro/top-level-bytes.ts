// Confluent's serializers write a value of the type `bytes` without its length if it is the whole
// key or value, also for a decimal. KafkaJS's client writes the length, as Avro specifies.
import type { AvroType, Decimal } from "./avro-type.ts";

type Bytes = Extract<AvroType, { kind: "bytes" }>;

/** Whether a type is `bytes`, and not `fixed`. */
export function isVariableBytes(type: AvroType): type is Bytes & { readonly size?: undefined } {
  return type.kind === "bytes" && type.size === undefined;
}

/** Whether clients differ on the length. `strata produce` then writes it, as Avro specifies. */
export function mayHaveLength(decimal: Decimal | undefined): boolean {
  return decimal !== undefined && !decimal.isFromConnect;
}

/** Whether a payload that is one decimal is read as a length followed by the number. */
export function beginsWithLength(payload: Uint8Array, decimal: Decimal | undefined): boolean {
  if (!mayHaveLength(decimal) || payload.length < 2) return false;
  // A length is stored doubled, in groups of seven bits.
  const [first = 0, second = 0] = payload;
  if (first < 0x80) return first === 2 * (payload.length - 1);
  return second > 0 && first - 0x80 + (second << 7) === 2 * (payload.length - 2);
}
