// Avro's specification 1.12, "Schema Declaration".
import { parseExactly } from "@stratalog/base";
import { deeper } from "../allowance.ts";
import { isJsonObject } from "../is-json-object.ts";
import type { Schema } from "../registry.ts";

const PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "string"] as const;
const DECIMAL_DIGITS_MAX = 1_000;

export interface AvroField {
  readonly name: string;
  readonly type: AvroType;
  /** As the schema writes it; undefined without one. */
  readonly fallback: unknown;
}

export interface Decimal {
  readonly precision: number;
  readonly scale: number;
  /** The converter of Kafka Connect made its schema. */
  readonly isFromConnect: boolean;
}

/** A type. Its `name` is that of its branch in a union. */
export type AvroType = { readonly name: string } & (
  | { readonly kind: (typeof PRIMITIVES)[number] }
  | { readonly kind: "bytes"; readonly size?: number; readonly decimal: Decimal | undefined }
  | { readonly kind: "enum"; readonly symbols: readonly string[] }
  | { readonly kind: "array" | "map"; readonly items: AvroType }
  | { readonly kind: "record"; readonly fields: readonly AvroField[] }
  | {
      readonly kind: "union";
      readonly branches: readonly AvroType[];
      /** Whether JSON must name the branch: more than one is not null. */
      readonly isTagged: boolean;
    }
);

/** The type of a schema. Throws an Error for an invalid one. */
export function avroTypeOf({ text, references }: Schema): AvroType {
  const parser = new TypeParser();
  for (const reference of references) parser.parse(parseAvroJson(reference.text), "", 0);
  return parser.parse(parseAvroJson(text), "", 0);
}

/** Parses JSON. Numbers with more digits than a double holds become strings. */
export function parseAvroJson(json: string): unknown {
  return parseExactly(json, (number) => number.length > 15);
}

class TypeParser {
  readonly #named = new Map<string, AvroType>();

  parse(json: unknown, namespace: string, depth: number): AvroType {
    if (typeof json === "string") return this.#byName(json, namespace);
    const inner = (part: unknown): AvroType => this.parse(part, namespace, deeper(depth));
    if (Array.isArray(json)) {
      const branches = json.map(inner);
      const isTagged = branches.filter(({ kind }) => kind !== "null").length > 1;
      return { kind: "union", name: "union", branches, isTagged };
    }
    if (!isJsonObject(json)) throw new Error(`${JSON.stringify(json)} is not an Avro type`);
    switch (json["type"]) {
      case "array":
        return { kind: "array", name: "array", items: inner(json["items"]) };
      case "map":
        return { kind: "map", name: "map", items: inner(json["values"]) };
      case "bytes":
        return { kind: "bytes", name: "bytes", decimal: decimalOf(json) };
      case "fixed": {
        const [name, size] = [fullNameOf(json, namespace), json["size"]];
        if (!isCount(size)) throw new Error(`${name} has no size`);
        return this.#define({ kind: "bytes", name, size, decimal: decimalOf(json) });
      }
      case "enum": {
        const symbols = listOf(json, "symbols").map(String);
        return this.#define({ kind: "enum", name: fullNameOf(json, namespace), symbols });
      }
      case "record":
      case "error":
        return this.#record(json, fullNameOf(json, namespace), deeper(depth));
      default:
        return inner(json["type"]);
    }
  }

  #record(json: Readonly<Record<string, unknown>>, name: string, depth: number): AvroType {
    const fields: AvroField[] = [];
    // Its fields may refer to it.
    const record = this.#define({ kind: "record", name, fields });
    const namespace = name.slice(0, Math.max(0, name.lastIndexOf(".")));
    for (const field of listOf(json, "fields")) {
      if (!isJsonObject(field) || typeof field["name"] !== "string") {
        throw new Error(`${name} has a field without a name`);
      }
      const type = this.parse(field["type"], namespace, depth);
      fields.push({ name: field["name"], type, fallback: field["default"] });
    }
    return record;
  }

  #define(type: AvroType): AvroType {
    this.#named.set(type.name, type);
    return type;
  }

  #byName(name: string, namespace: string): AvroType {
    if (name === "bytes") return { kind: "bytes", name, decimal: undefined };
    const kind = PRIMITIVES.find((each) => each === name);
    if (kind !== undefined) return { kind, name };
    const type = this.#named.get(qualified(name, namespace)) ?? this.#named.get(name);
    if (type === undefined) throw new Error(`the type ${name} is not defined`);
    return type;
  }
}

/** A long namespace would be copied into the name of each of its types. */
const NAME_CHARACTERS_MAX = 1_000;

function qualified(name: string, namespace: string): string {
  // A leading dot stands for the null namespace.
  if (name.startsWith(".")) return name.slice(1);
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}

function fullNameOf({ name, namespace }: Readonly<Record<string, unknown>>, outer: string): string {
  if (typeof name !== "string") throw new Error("a record, enum or fixed has no name");
  const fullName = qualified(name, typeof namespace === "string" ? namespace : outer);
  if (fullName.length <= NAME_CHARACTERS_MAX) return fullName;
  throw new Error(`a name has more than ${NAME_CHARACTERS_MAX} characters`);
}

function listOf(json: Readonly<Record<string, unknown>>, name: string): readonly unknown[] {
  const list = json[name];
  if (!Array.isArray(list)) throw new Error(`${String(json["name"])} has no ${name}`);
  return list;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** An invalid logical type is ignored, as the specification demands. */
function decimalOf(json: Readonly<Record<string, unknown>>): Decimal | undefined {
  const { logicalType, precision, scale = 0 } = json;
  if (logicalType !== "decimal" || !isCount(precision) || !isCount(scale)) return undefined;
  if (scale > precision || precision > DECIMAL_DIGITS_MAX) return undefined;
  return { precision, scale, isFromConnect: "connect.name" in json };
}
