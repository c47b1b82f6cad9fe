import { encodeUtf8 } from "@stratalog/base";
import { type Encoding, lengthCodec, type ValueCodec } from "./encoding.ts";
import { type Decoded, type Encoded, Field, type Fields, type Kind } from "./field.ts";
import { MalformedMessage, type MessageReader } from "./message-reader.ts";
import type { MessageWriter } from "./message-writer.ts";
import { structCodec } from "./struct.ts";

// The types of the protocol, as the tables of the APIs use them.

function primitive<T>(zero: T, codec: ValueCodec<T>): Field<T, T, false> {
  return new Field({ zero, codec: () => codec });
}

export const int8 = primitive<number>(0, {
  read: (reader) => reader.int8(),
  write: (writer, value) => writer.int8(value),
});
export const int16 = primitive<number>(0, {
  read: (reader) => reader.int16(),
  write: (writer, value) => writer.int16(value),
});
export const int32 = primitive<number>(0, {
  read: (reader) => reader.int32(),
  write: (writer, value) => writer.int32(value),
});
/** A number, exact up to 2^53. */
export const int64 = primitive<number>(0, {
  read: (reader) => reader.int64(),
  write: (writer, value) => writer.int64(value),
});
export const float64 = primitive<number>(0, {
  read: (reader) => reader.float64(),
  write: (writer, value) => writer.float64(value),
});
export const boolean = primitive<boolean>(false, {
  read: (reader) => reader.int8() !== 0,
  write: (writer, value) => writer.int8(value ? 1 : 0),
});

/** The id that stands for none. */
export const NO_UUID = "00000000-0000-0000-0000-000000000000";

/** 16 bytes, as lower-case text with hyphens. */
export const uuid = primitive<string>(NO_UUID, {
  read: (reader) => {
    const word = (): string => (reader.int32() >>> 0).toString(16).padStart(8, "0");
    const [first, second, third, last] = [word(), word(), word(), word()];
    const middle = [second.slice(0, 4), second.slice(4), third.slice(0, 4), third.slice(4)];
    return `${first}-${middle.join("-")}${last}`;
  },
  write: (writer, value) => {
    const word = (digits: string): void => writer.int32(Number.parseInt(digits, 16));
    word(value.slice(0, 8));
    word(value.slice(9, 13) + value.slice(14, 18));
    word(value.slice(19, 23) + value.slice(24, 28));
    word(value.slice(28));
  },
});

/** Codec of a non-null value. `read` starts after the length prefix; `write` writes it too. */
interface Content<Read, Written> {
  read(reader: MessageReader, length: number): Read;
  write(writer: MessageWriter, value: Written, length: ValueCodec<number>): void;
}

/** A type whose values begin with their length. */
function sized<Read, Written>(
  zero: Read,
  contentIn: (encoding: Encoding) => Content<Read, Written>,
  { isText = false } = {},
): Field<Read, Written, false> {
  return new Field({
    zero,
    codec: (encoding, isNullable) => {
      const length = lengthCodec(encoding, isText);
      const content = contentIn(encoding);
      return {
        read: (reader) => {
          const count = length.read(reader);
          if (count >= 0) return content.read(reader, count);
          if (isNullable) return null;
          throw new MalformedMessage("a value is null that may not be");
        },
        write: (writer, value) => {
          // Versions that know no null have the empty value instead.
          if (value === null) length.write(writer, isNullable ? -1 : 0);
          // The cast is safe: the field's type admits only `Written` and null.
          else content.write(writer, value as Written, length);
        },
      };
    },
  });
}

export const string = sized<string, string>(
  "",
  () => ({
    read: (reader, length) => reader.text(length),
    write: (writer, value, length) => {
      const utf8 = encodeUtf8(value);
      length.write(writer, utf8.length);
      writer.bytes(utf8);
    },
  }),
  { isText: true },
);

const NO_BYTES = new Uint8Array(0);

/** Raw bytes. A decoded value is a view into the message, not a copy. */
export const bytes = sized<Uint8Array, Uint8Array>(NO_BYTES, () => ({
  read: (reader, length) => reader.bytes(length),
  write: (writer, value, length) => {
    length.write(writer, value.length);
    writer.bytes(value);
  },
}));

/** Record batches: a view when read, in any number of pieces when written. */
export const records = sized<Uint8Array, Uint8Array | readonly Uint8Array[]>(NO_BYTES, () => ({
  read: (reader, length) => reader.bytes(length),
  write: (writer, value, length) => {
    const pieces = ArrayBuffer.isView(value) ? [value] : value;
    const sizeBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    length.write(writer, sizeBytes);
    for (const piece of pieces) writer.bytes(piece);
  },
}));

/** Fields that belong together. A nullable struct starts with a byte: -1 for null, else 1. */
export function struct<F extends Fields>(fields: F): Field<Decoded<F>, Encoded<F>, false> {
  const kind: Kind = {
    // Only tagged structs are ever absent; their fields are then at their defaults.
    zero: Object.fromEntries(Object.entries(fields).map(([name, { absent }]) => [name, absent])),
    codec: (encoding, isNullable) => {
      const codec = structCodec(fields, encoding);
      return isNullable ? nullableStruct(codec) : codec;
    },
  };
  return new Field(kind);
}

function nullableStruct(codec: ValueCodec<unknown>): ValueCodec<unknown> {
  return {
    read: (reader) => (reader.int8() < 0 ? null : codec.read(reader)),
    write: (writer, value) => {
      writer.int8(value === null ? -1 : 1);
      if (value !== null) codec.write(writer, value);
    },
  };
}

/** Any number of values of one type. */
export function arrayOf<Read, Written>(
  element: Field<Read, Written>,
): Field<readonly Read[], readonly Written[], false> {
  return sized<readonly Read[], readonly Written[]>([], (encoding) => {
    // The cast is safe: the element's codec reads `Read` and writes `Written`.
    const codec = element.codec(encoding) as ValueCodec<Read | Written>;
    return {
      read: (reader, count) => {
        reader.expectElements(count);
        const elements: Read[] = [];
        for (let read = 0; read < count; read++) elements.push(codec.read(reader) as Read);
        return elements;
      },
      write: (writer, elements, length) => {
        length.write(writer, elements.length);
        for (const one of elements) codec.write(writer, one);
      },
    };
  });
}

/** Any number of structs. */
export function array<F extends Fields>(
  fields: F,
): Field<readonly Decoded<F>[], readonly Encoded<F>[], false> {
  return arrayOf(struct(fields));
}
