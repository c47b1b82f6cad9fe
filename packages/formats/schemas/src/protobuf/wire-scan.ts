import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";
import { type Allowance, deeper } from "../allowance.ts";
import { PayloadReader } from "../payload-reader.ts";

/** An object in memory weighs about as much as this many characters. */
const MESSAGE_COST = 32;
/** A default, quotes and marks. */
const FIELD_COST = 8;

interface Slot {
  readonly wireType: WireType;
  readonly isPackable: boolean;
  /** Characters that one value may add besides its bytes. */
  readonly cost: number;
  readonly inner: (() => Layout) | undefined;
}

interface Layout {
  readonly name: string;
  /** Characters of an instance without any field, whose JSON has all defaults. */
  readonly cost: number;
  readonly slots: ReadonlyMap<number, Slot>;
}

const UNKNOWN_GROUP: Layout = { name: "a group", cost: 0, slots: new Map() };

const layouts = new WeakMap<DescMessage, Layout>();

/**
 * Walks a message before the library builds it, and spends what it will take: two bytes can stand
 * for an object of a thousand fields. Throws where the bytes contradict the schema, which the
 * library does not check. Returns the first field that the schema lacks.
 */
export function scanWire(
  message: DescMessage,
  bytes: Uint8Array,
  allowance: Allowance,
): string | undefined {
  let unknown: string | undefined;
  /** A message ends with its reader. A group ends at a tag that has its field number, `group`. */
  function walk(layout: Layout, reader: PayloadReader, depth: number, group?: number): void {
    const { name, cost, slots } = layout;
    allowance.spend(cost);
    while (reader.leftBytes > 0 || group !== undefined) {
      const tag = Number(reader.varint());
      const [number, wireType]: [number, WireType] = [Math.floor(tag / 8), tag % 8];
      if (wireType === WireType.EndGroup && number === group) return;
      const isGroup = wireType === WireType.StartGroup;
      const content = isGroup ? NO_BYTES : contentOf(reader, wireType);
      const slot = slots.get(number);
      const isPacked = slot?.isPackable === true && wireType === WireType.LengthDelimited;
      if (slot === undefined) {
        unknown ??= `field ${number} of ${name}`;
        allowance.spend(MESSAGE_COST + content.length);
      } else if (isPacked) allowance.spend(slot.cost * content.length);
      else if (wireType !== slot.wireType) {
        throw new Error(`field ${number} of ${name} has another type`);
      } else allowance.spend(slot.cost + (slot.inner ? 0 : content.length));
      if (isGroup) walk(slot?.inner?.() ?? UNKNOWN_GROUP, reader, deeper(depth), number);
      else if (slot?.inner) walk(slot.inner(), new PayloadReader(content), deeper(depth));
    }
  }
  walk(layoutOf(message), new PayloadReader(bytes), 0);
  return unknown;
}

const NO_BYTES = new Uint8Array();

function contentOf(reader: PayloadReader, wireType: WireType): Uint8Array {
  if (wireType === WireType.Bit64) return reader.take(8);
  if (wireType === WireType.Bit32) return reader.take(4);
  if (wireType === WireType.LengthDelimited) return reader.take(Number(reader.varint()));
  if (wireType !== WireType.Varint) throw new Error("it is not Protobuf");
  reader.varint();
  return NO_BYTES;
}

function layoutOf(message: DescMessage): Layout {
  const layout = layouts.get(message) ?? {
    name: message.typeName,
    cost: message.fields.reduce((sum, each) => sum + absentCostOf(each), MESSAGE_COST),
    slots: new Map(message.fields.map((field) => [field.number, slotOf(field)])),
  };
  layouts.set(message, layout);
  return layout;
}

/** A field that tracks its presence is left out of the JSON, and only takes a moment to check. */
function absentCostOf(field: DescField): number {
  return field.presence === Presence.IMPLICIT ? field.name.length + costOf(field) : 1;
}

function costOf(field: DescField): number {
  const symbols = field.enum?.values ?? [];
  return FIELD_COST + symbols.reduce((longest, { name }) => Math.max(longest, name.length), 0);
}

function slotOf(field: DescField): Slot {
  const { message, scalar = ScalarType.INT32 } = field;
  const isGroup = "delimitedEncoding" in field && field.delimitedEncoding;
  const messageWireType = isGroup ? WireType.StartGroup : WireType.LengthDelimited;
  const wireType = message ? messageWireType : wireTypeOf(scalar);
  const isPackable =
    field.fieldKind === "list" && !isGroup && wireType !== WireType.LengthDelimited;
  const cost = costOf(field) + (field.presence === Presence.IMPLICIT ? 0 : field.name.length);
  const value = { wireType, isPackable, cost, inner: message && (() => layoutOf(message)) };
  if (field.fieldKind !== "map") return value;
  const key = { ...value, wireType: wireTypeOf(field.mapKey), cost: FIELD_COST, inner: undefined };
  const slots = new Map<number, Slot>().set(1, key).set(2, value);
  // An entry without a value gets an empty one.
  const inner = () => ({ name: field.name, cost: message ? layoutOf(message).cost : cost, slots });
  return { ...value, wireType: WireType.LengthDelimited, inner };
}

const WIRE_TYPES = new Map([
  [ScalarType.STRING, WireType.LengthDelimited],
  [ScalarType.BYTES, WireType.LengthDelimited],
  [ScalarType.DOUBLE, WireType.Bit64],
  [ScalarType.FIXED64, WireType.Bit64],
  [ScalarType.SFIXED64, WireType.Bit64],
  [ScalarType.FLOAT, WireType.Bit32],
  [ScalarType.FIXED32, WireType.Bit32],
  [ScalarType.SFIXED32, WireType.Bit32],
]);

function wireTypeOf(scalar: ScalarType): WireType {
  return WIRE_TYPES.get(scalar) ?? WireType.Varint;
}
