// Confluent's serializers put "message indexes" before a message: a count, then the position of
// the message in its file and in each message around it. One zero stands for the first message.
import { parseExactly } from "@stratalog/base";
import { fromBinary, fromJson, type JsonValue, toBinary, toJsonString } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { PayloadReader } from "../payload-reader.ts";
import type { PayloadDecoder, PayloadEncoder } from "../coding.ts";
import type { Schema } from "../registry.ts";
import { canonicalInput } from "./canonical-input.ts";
import { type ProtoMessage, type ProtoMessages, protoMessagesOf } from "./proto-messages.ts";
import { scanWire } from "./wire-scan.ts";

/** The smallest first byte of a message: field numbers begin at 1, above three bits of type. */
const TAG_MIN = 8;
/** With its defaults left out, no filter would find an amount of 0. */
const JSON_FORM = { useProtoFieldName: true, alwaysEmitImplicit: true };

/** Without indexes, as the client of KafkaJS writes it, a payload is the schema's first message. */
export function protobufDecoder(schema: Schema): PayloadDecoder {
  const messages = protoMessagesOf(schema);
  return (payload, allowance) => {
    const indexed = byIndexes(messages, payload);
    const hasIndexes = indexed !== undefined || (payload[0] ?? TAG_MIN) < TAG_MIN;
    const { message, bytes } = indexed ?? {
      message: hasIndexes ? undefined : messages[0],
      bytes: payload,
    };
    if (message === undefined) throw new Error("it names a message that the schema lacks");
    const { name, type } = message;
    const unknown = scanWire(type, bytes, allowance);
    return {
      json: toJsonString(type, fromBinary(type, bytes, { readUnknownFields: false }), JSON_FORM),
      message: name,
      ...(unknown && { gap: `schema ${schema.id} lacks ${unknown}, which the JSON leaves out` }),
    };
  };
}

/** The message that the first bytes lead to as indexes, and the bytes after them. */
function byIndexes(messages: ProtoMessages, payload: Uint8Array) {
  // A count is one byte, and even as zigzag.
  if ((payload[0] ?? 1) % 2 === 1 || (payload[0] ?? 0) >= 0x80) return undefined;
  const reader = new PayloadReader(payload);
  const count = Number(reader.zigzag());
  let message = count === 0 ? messages[0] : undefined;
  for (let level = 0; level < count; level++) {
    const choices = message?.nested ?? messages;
    message =
      choices.length > 0 && reader.leftBytes > 0 ? choices[Number(reader.zigzag())] : undefined;
    if (message === undefined) break;
  }
  return message && { message, bytes: reader.take(reader.leftBytes) };
}

/** Writes indexes, and takes the JSON mapping of Protobuf. `name` may leave the package out. */
export function protobufEncoder(schema: Schema, name?: string): PayloadEncoder {
  const all = withIndexes(protoMessagesOf(schema), []);
  const found = all.find(
    (each) =>
      name === undefined ||
      each.name === name ||
      each.name === `${each.type.file.proto.package}.${name}`,
  );
  if (found === undefined) {
    const names = all.map((each) => each.name).join(", ") || "none";
    throw new Error(`schema ${schema.id} has no message ${name ?? "to write"}; it has ${names}`);
  }
  const { type, indexes } = found;
  const prefix = indexes.join() === "0" ? [0] : [indexes.length, ...indexes];
  const isRounded = (number: string): boolean =>
    /^-?\d{16,20}$/.test(number) && !Number.isSafeInteger(Number(number));
  return (json) => {
    const writer = new BinaryWriter();
    for (const number of prefix) writer.sint32(number);
    const input = canonicalInput(type, parseExactly(json, isRounded));
    // Parsed JSON is a JsonValue.
    const message = fromJson(type, input as JsonValue);
    return writer.raw(toBinary(type, message)).finish();
  };
}

function withIndexes(
  messages: ProtoMessages,
  outer: readonly number[],
): readonly (ProtoMessage & { readonly indexes: readonly number[] })[] {
  return messages.flatMap((message, index) => {
    const indexes = [...outer, index];
    return message ? [{ ...message, indexes }, ...withIndexes(message.nested, indexes)] : [];
  });
}
