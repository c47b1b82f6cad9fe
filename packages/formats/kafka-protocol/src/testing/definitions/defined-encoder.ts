import { type DefinedField, isWithin, type MessageDefinition } from "./message-definition.ts";

/** A message or struct by the names of its fields; a tagged field may be missing. */
export type Struct = Readonly<Record<string, unknown>>;

/** What a message is encoded for. */
export interface DefinedEncoding {
  readonly version: number;
  /** Adds a tagged field that no definition has to every struct. */
  readonly hasStrangers: boolean;
}

const STRANGER: readonly number[] = [0xe7, 0x07, 3, 1, 2, 3];

/** Encodes a message as its definition says, without any code of the product. */
export function encodeDefined(
  { fields, flexible }: MessageDefinition,
  { version, hasStrangers }: DefinedEncoding,
  message: Struct,
): Buffer {
  const isFlexible = isWithin(flexible, version);

  function struct(own: readonly DefinedField[], value: Struct): Buffer {
    const present = own.filter(({ versions }) => isWithin(versions, version));
    const isTagged = ({ tagged }: DefinedField): boolean => isWithin(tagged, version);
    const row = present.filter((field) => !isTagged(field));
    const bytes = Buffer.concat(row.map((field) => whole(field, value[field.name])));
    if (!isFlexible) return bytes;
    const given = present
      .filter((field) => isTagged(field) && value[field.name] !== undefined)
      .toSorted((a, b) => a.tag - b.tag)
      .map((field) => {
        const content = whole(field, value[field.name]);
        return Buffer.concat([varint(field.tag), varint(content.length), content]);
      });
    if (hasStrangers) given.push(Buffer.from(STRANGER));
    return Buffer.concat([bytes, varint(given.length), ...given]);
  }

  function whole(field: DefinedField, value: unknown): Buffer {
    if (!field.isArray) return single(field, value);
    if (value === null) return size(-1, 4);
    // The values are drawn by type. The same holds below.
    const elements = value as readonly unknown[];
    return Buffer.concat([size(elements.length, 4), ...elements.map((one) => single(field, one))]);
  }

  function single(field: DefinedField, value: unknown): Buffer {
    const { fields: own, type, nullable, isArray, isRigid } = field;
    if (own !== undefined) {
      const hasMark = isWithin(nullable, version) && !isArray;
      if (value === null) return Buffer.from([0xff]);
      return Buffer.concat([Buffer.from(hasMark ? [1] : []), struct(own, value as Struct)]);
    }
    if (type === "string" || type === "bytes" || type === "records") {
      const sizeBytes = type === "string" ? 2 : 4;
      if (value === null) return size(-1, sizeBytes, isRigid);
      const content = Buffer.from(value as string);
      return Buffer.concat([size(content.length, sizeBytes, isRigid), content]);
    }
    if (type === "uuid") return Buffer.from((value as string).replaceAll("-", ""), "hex");
    if (type === "float64") return double(Number(value));
    return integer(Number(value), type === "bool" ? 1 : Number(type.slice(3)) / 8);
  }

  function size(count: number, bytes: number, isRigid = false): Buffer {
    return isFlexible && !isRigid ? varint(count + 1) : integer(count, bytes);
  }

  return struct(fields, message);
}

function integer(value: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeBigInt64BE(BigInt(value));
  return buffer.subarray(8 - bytes);
}

function double(value: number): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeDoubleBE(value);
  return buffer;
}

function varint(value: number): Buffer {
  return value < 128
    ? Buffer.from([value])
    : Buffer.concat([Buffer.from([(value % 128) + 128]), varint(Math.floor(value / 128))]);
}
