// Confluent's serializers put "message indexes" before a message: a count, then the position of
// the message in its file and in each message around it. One zero stands for the first message.
import {
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { PayloadReader } from "../payload-reader.ts";
import type { PayloadDecoder, PayloadEncoder } from "../coding.ts";
import { parseExactly } from "../exact-json.ts";
import type { Schema } from "../registry.ts";
import { protoMessagesOf } from "./proto-messages.ts";
import { surveyWire } from "./wire-survey.ts";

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
    const { type, bytes } = indexed ?? {
      type: hasIndexes ? undefined : messages[0],
      bytes: payload,
    };
    if (type === undefined) throw new Error("it names a message that the schema lacks");
    const unknown = surveyWire(type, bytes, allowance);
    return {
      json: toJsonString(type, fromBinary(type, bytes, { readUnknownFields: false }), JSON_FORM),
      message: type.typeName,
      ...(unknown && { gap: `schema ${schema.id} lacks ${unknown}, which the JSON leaves out` }),
    };
  };
}

/** The message that the first bytes lead to as indexes, and the bytes after them. */
function byIndexes(messages: readonly DescMessage[], payload: Uint8Array) {
  // A count is one byte, and even as zigzag.
  if ((payload[0] ?? 1) % 2 === 1 || (payload[0] ?? 0) >= 0x80) return undefined;
  const reader = new PayloadReader(payload);
  const count = Number(reader.zigzag());
  let type = count === 0 ? messages[0] : undefined;
  for (let level = 0; level < count; level++) {
    const choices = type?.nestedMessages ?? messages;
    type =
      choices.length > 0 && reader.leftBytes > 0 ? choices[Number(reader.zigzag())] : undefined;
    if (type === undefined) break;
  }
  return type && { type, bytes: reader.take(reader.leftBytes) };
}

/** Writes indexes, and takes the JSON mapping of Protobuf. `name` may leave the package out. */
export function protobufEncoder(schema: Schema, name?: string): PayloadEncoder {
  const all = withIndexes(protoMessagesOf(schema), []);
  const found = all.find(
    ({ type }) =>
      name === undefined ||
      type.typeName === name ||
      type.typeName === `${type.file.proto.package}.${name}`,
  );
  if (found === undefined) {
    const names = all.map(({ type }) => type.typeName).join(", ") || "none";
    throw new Error(`schema ${schema.id} has no message ${name ?? "to write"}; it has ${names}`);
  }
  const { type, indexes } = found;
  const prefix = indexes.join() === "0" ? [0] : [indexes.length, ...indexes];
  const isRounded = (number: string): boolean =>
    /^-?\d{16,20}$/.test(number) && !Number.isSafeInteger(Number(number));
  return (json) => {
    const writer = new BinaryWriter();
    for (const number of prefix) writer.sint32(number);
    // Parsed JSON is a JsonValue.
    const message = fromJson(type, parseExactly(json, isRounded) as JsonValue);
    return writer.raw(toBinary(type, message)).finish();
  };
}

function withIndexes(
  messages: readonly DescMessage[],
  outer: readonly number[],
): readonly { readonly type: DescMessage; readonly indexes: readonly number[] }[] {
  return messages.flatMap((type, index) => {
    const indexes = [...outer, index];
    return [{ type, indexes }, ...withIndexes(type.nestedMessages, indexes)];
  });
}
