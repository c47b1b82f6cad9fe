// Adapters that turn the two schema registry clients on npm into serdes. The types in this file
// describe only the methods that the adapters call.
import { perRecord, type Stratalog } from "@stratalog/client";

/** `SchemaRegistry` of @kafkajs/confluent-schema-registry. */
interface KafkajsRegistry {
  encode(id: number, value: unknown): Promise<Buffer>;
  decode(bytes: Buffer): Promise<unknown>;
}

/** Encodes with the schema that has this id, and decodes with the schema that each record names. */
export function kafkajsSerde(registry: KafkajsRegistry, id: number) {
  return {
    serialize: (value: unknown) => registry.encode(id, value),
    deserialize: (bytes: Uint8Array) => registry.decode(Buffer.from(bytes)),
  };
}

/**
 * Wraps a pair of @confluentinc/schemaregistry, such as `AvroSerializer` and `AvroDeserializer`.
 */
export function confluentSerde(
  serializer: { serialize(topic: string, value: unknown): Promise<Buffer> },
  deserializer: { deserialize(topic: string, bytes: Buffer): Promise<unknown> },
) {
  // These clients derive the subject from the topic, so they need each record's topic.
  return perRecord(({ topic }) => ({
    serialize: (value: unknown) => serializer.serialize(topic, value),
    deserialize: (bytes: Uint8Array) => deserializer.deserialize(topic, Buffer.from(bytes)),
  }));
}

/** Sends values through either serde, and reads the whole topic back. */
export async function sendAndRead(
  log: Stratalog,
  topic: string,
  serde: ReturnType<typeof kafkajsSerde>,
  values: readonly unknown[],
): Promise<unknown[]> {
  await using producer = log.producer({ value: serde });
  await Promise.all(values.map((value) => producer.send({ topic, value })));
  const read: unknown[] = [];
  // The serde is asynchronous, so `record.value` is a promise.
  for await (const record of log.replay({ topic, value: serde })) read.push(await record.value);
  return read;
}
