import type { MessageReader } from "./message-reader.ts";
import type { MessageWriter } from "./message-writer.ts";

/** The version that a message is encoded in. */
export interface Encoding {
  readonly version: number;
  /** Compact lengths, and tagged fields at the end of each struct. */
  readonly isFlexible: boolean;
}

/** Reads and writes one value in one version. */
export interface ValueCodec<T> {
  read(reader: MessageReader): T;
  write(writer: MessageWriter, value: T): void;
}

const SHORT_LENGTH: ValueCodec<number> = {
  read: (reader) => reader.int16(),
  write: (writer, length) => writer.int16(length),
};
const LONG_LENGTH: ValueCodec<number> = {
  read: (reader) => reader.int32(),
  write: (writer, length) => writer.int32(length),
};
const COMPACT_LENGTH: ValueCodec<number> = {
  read: (reader) => reader.varint() - 1,
  write: (writer, length) => writer.varint(length + 1),
};

/** The codec of a length or count, of which -1 stands for null. Texts have short lengths. */
export function lengthCodec({ isFlexible }: Encoding, isText: boolean): ValueCodec<number> {
  if (isFlexible) return COMPACT_LENGTH;
  return isText ? SHORT_LENGTH : LONG_LENGTH;
}
