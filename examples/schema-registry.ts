// The two registry clients of npm as serdes. The types below are the parts of theirs that are used.
import { perRecord, type Stratalog } from "@stratalog/client";

/** `SchemaRegistry` of @kafkajs/confluent-schema-registry. */
interface KafkajsRegistry {
  encode(id: number, value: unknown): Promise<Buffer>;
  decode(bytes: Buffer): Promise<unknown>;
}

/** Writes by the schema with this id, and reads by the id in each record. */
export function kafkajsSerde(registry: KafkajsRegistry, id: number) {
  return {
    serialize: (value: unknown) => registry.encode(id, value),
    deserialize: (bytes: Uint8Array) => registry.decode(Buffer.from(bytes)),
  };
}

/** Takes `AvroSerializer` and `AvroDeserializer` of @confluentinc/schemaregistry, or another pair. */
export function confluentSerde(
  serializer: { serialize(topic: string, value: unknown): Promise<Buffer> },
  deserializer: { deserialize(topic: string, bytes: Buffer): Promise<unknown> },
) {
  // They name the subject after the topic, so one serde serves all topics.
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
  // The serde answers with a promise, so `record.value` is one.
  for await (const record of log.replay({ topic, value: serde })) read.push(await record.value);
  return read;
}
