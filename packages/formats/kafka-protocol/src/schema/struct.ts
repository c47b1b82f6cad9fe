import type { Encoding, ValueCodec } from "./encoding.ts";
import type { Fields } from "./field.ts";
import { MalformedMessage, type MessageReader } from "./message-reader.ts";
import { MessageWriter } from "./message-writer.ts";

interface StructField {
  readonly name: string;
  readonly codec: ValueCodec<unknown>;
  /** The value that the field has when a message leaves it out. */
  readonly absent: unknown;
  /** Set for a tagged field: an optional one, sent behind the others with its tag and size. */
  readonly tag: number | undefined;
}

type Struct = Record<string, unknown>;

/** The codec of a struct in one version: its untagged fields in order, then its tagged fields. */
export function structCodec(fields: Fields, encoding: Encoding): ValueCodec<unknown> {
  const all = Object.entries(fields);
  const blank: Struct = Object.fromEntries(all.map(([name, { absent }]) => [name, absent]));
  const present = all
    .filter(([, field]) => field.exists(encoding))
    .map(([name, field]): StructField => {
      return { name, codec: field.codec(encoding), absent: field.absent, tag: field.rules.tag };
    });
  const untagged = present.filter(({ tag }) => tag === undefined);
  const tagged = present
    .filter(({ tag }) => tag !== undefined)
    .toSorted((a, b) => Number(a.tag) - Number(b.tag));
  return {
    read: (reader) => {
      const struct = { ...blank };
      for (const { name, codec } of untagged) struct[name] = codec.read(reader);
      if (encoding.isFlexible) readTagged(reader, tagged, struct);
      return struct;
    },
    write: (writer, value) => {
      // The cast is safe: the message's type is derived from `fields`.
      const struct = value as Struct;
      for (const { name, codec, absent } of untagged) {
        const given = struct[name];
        codec.write(writer, given === undefined ? absent : given);
      }
      if (encoding.isFlexible) writeTagged(writer, tagged, struct);
    },
  };
}

function readTagged(reader: MessageReader, fields: readonly StructField[], struct: Struct): void {
  for (let left = reader.varint(); left > 0; left--) {
    const tag = reader.varint();
    const sizeBytes = reader.varint();
    const field = fields.find((one) => one.tag === tag);
    if (field === undefined) {
      reader.bytes(sizeBytes);
      continue;
    }
    const end = reader.remaining - sizeBytes;
    struct[field.name] = field.codec.read(reader);
    if (reader.remaining !== end) {
      throw new MalformedMessage(`${field.name} does not take ${sizeBytes} bytes`);
    }
  }
}

function writeTagged(writer: MessageWriter, fields: readonly StructField[], struct: Struct): void {
  const given = fields.filter(({ name, absent }) => {
    return struct[name] !== undefined && struct[name] !== absent;
  });
  writer.varint(given.length);
  for (const { name, codec, tag } of given) {
    const value = new MessageWriter();
    codec.write(value, struct[name]);
    writer.varint(Number(tag));
    writer.varint(value.size);
    for (const piece of value.finish()) writer.bytes(piece);
  }
}
