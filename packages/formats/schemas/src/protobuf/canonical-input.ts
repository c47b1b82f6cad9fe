import { create, type DescField, type DescMessage, ScalarType, toJson } from "@bufbuild/protobuf";
import { hasCustomJsonRepresentation } from "@bufbuild/protobuf/wkt";
import { deeper } from "../allowance.ts";
import { isJsonObject } from "../is-json-object.ts";

type MapField = Extract<DescField, { fieldKind: "map" }>;

const spellings = new WeakMap<DescMessage, ReadonlyMap<string, DescField>>();

/**
 * Rewrites a message's JSON so that each field has its name in the schema, and each map is an
 * object. A value that does not fit the type stays as it is, for the library to refuse.
 */
export function canonicalInput(type: DescMessage | undefined, json: unknown, depth = 0): unknown {
  if (type === undefined || hasCustomJsonRepresentation(type) || !isJsonObject(json)) return json;
  const fields = fieldsBySpelling(type);
  const members = new Map<string, unknown>();
  for (const [spelling, value] of Object.entries(json)) {
    const field = fields.get(spelling);
    const name = field?.name ?? spelling;
    if (members.has(name)) throw new Error(`the field ${name} of ${type.typeName} is given twice`);
    members.set(name, field ? canonicalValue(field, value, deeper(depth)) : value);
  }
  return Object.fromEntries(members);
}

function canonicalValue(field: DescField, value: unknown, depth: number): unknown {
  const inner = (item: unknown): unknown => canonicalInput(field.message, item, depth);
  if (field.fieldKind !== "map") return Array.isArray(value) ? value.map(inner) : inner(value);
  const entries = isJsonObject(value) ? Object.entries(value) : listedEntries(field, value);
  return entries ? Object.fromEntries(entries.map(([key, item]) => [key, inner(item)])) : value;
}

/** The entries of a map that is given as on the wire: `[{"key":…,"value":…}]`. */
function listedEntries(field: MapField, list: unknown): [string, unknown][] | undefined {
  if (!Array.isArray(list) || !list.every(isEntry)) return undefined;
  return list.map(({ key, value }) => [
    String(key ?? zeroOf(field.mapKey)),
    value !== undefined ? value : emptyValueOf(field),
  ]);
}

function isEntry(json: unknown): json is { key?: string | number | boolean; value?: unknown } {
  if (!isJsonObject(json) || typeof json["key"] === "object") return false;
  return Object.keys(json).every((name) => name === "key" || name === "value");
}

function emptyValueOf({ message, scalar }: MapField): unknown {
  return message ? toJson(message, create(message)) : zeroOf(scalar);
}

function zeroOf(scalar: ScalarType | undefined): string | number | boolean {
  if (scalar === ScalarType.STRING || scalar === ScalarType.BYTES) return "";
  return scalar === ScalarType.BOOL ? false : 0;
}

/** Where spellings collide, a field's name wins over a `json_name`, and that over camel case. */
function fieldsBySpelling(type: DescMessage): ReadonlyMap<string, DescField> {
  const by = (spell: (field: DescField) => string) =>
    type.fields.map((field) => [spell(field), field] as const);
  const fields =
    spellings.get(type) ??
    new Map([
      ...by(({ name }) => name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())),
      ...by(({ name, proto }) => proto.jsonName || name),
      ...by(({ name }) => name),
    ]);
  spellings.set(type, fields);
  return fields;
}
