import { BinaryWriter, base64Decode } from "@bufbuild/protobuf/wire";
import { encodeUtf8, nearestName } from "@stratalog/base";
import { allowanceFor, type Allowance, deeper } from "../allowance.ts";
import type { PayloadEncoder } from "../coding.ts";
import { isJsonObject } from "../is-json-object.ts";
import type { Schema } from "../registry.ts";
import { decimalBytes } from "./avro-decimal.ts";
import { type AvroType, avroTypeOf, parseAvroJson } from "./avro-type.ts";
import { isVariableBytes, mayHaveLength } from "./top-level-bytes.ts";

const WHOLE = /^-?\d{1,19}$/;
const REAL = /^(?:NaN|-?Infinity|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const BASE64 = /^[\w+/-]*={0,2}$/;

/** Takes the JSON that the decoder makes. A number may also be a string, as the cells of CSV are. */
export function avroEncoder(schema: Schema): PayloadEncoder {
  const type = avroTypeOf(schema);
  return (json) => {
    const place = { path: "", depth: 0, isDefault: false };
    const value = parseAvroJson(json);
    if (isVariableBytes(type) && !mayHaveLength(type.decimal)) return bytesOf(type, value, place);
    const writing = new AvroWriting(allowanceFor(json, undefined));
    writing.value(type, value, place);
    return writing.writer.finish();
  };
}

interface Place {
  readonly path: string;
  readonly depth: number;
  /** A schema writes its defaults in a JSON of its own: bytes as Latin-1, and unions without a tag. */
  readonly isDefault: boolean;
}

type Of<Kind extends AvroType["kind"]> = Extract<AvroType, { kind: Kind }>;

class AvroWriting {
  /** Avro's numbers and strings are made of the same parts as Protobuf's. */
  readonly writer = new BinaryWriter();
  /** Defaults that contain defaults can multiply. */
  readonly #allowance: Allowance;

  constructor(allowance: Allowance) {
    this.#allowance = allowance;
  }

  value(type: AvroType, value: unknown, place: Place): void {
    const { writer } = this;
    this.#allowance.spend(typeof value === "string" ? 1 + value.length : 1);
    switch (type.kind) {
      case "null":
        if (value !== null) throw misfit(place, "null");
        return;
      case "boolean":
        if (typeof value !== "boolean") throw misfit(place, "true or false");
        return void writer.bool(value);
      case "int":
      case "long":
        return void writer.sint64(wholeOf(value, type.kind === "int" ? 32 : 64, place));
      case "float":
        return void writer.float(floatOf(value, place));
      case "double":
        return void writer.double(realOf(value, place));
      case "string":
        if (typeof value !== "string") throw misfit(place, "a string");
        return this.#string(value);
      case "bytes": {
        const bytes = bytesOf(type, value, place);
        if (type.size === undefined) writer.sint32(bytes.length);
        return void writer.raw(bytes);
      }
      case "enum": {
        const index = type.symbols.findIndex((symbol) => symbol === value);
        if (index < 0) throw misfit(place, `one of ${type.symbols.join(", ")}`);
        return void writer.sint32(index);
      }
      case "array":
        if (!Array.isArray(value)) throw misfit(place, "a list");
        return this.#items(type.items, [...value.entries()], place);
      case "map":
        if (!isJsonObject(value)) throw misfit(place, "an object");
        return this.#items(type.items, Object.entries(value), place);
      case "record":
        return this.#record(type, value, place);
      case "union":
        return this.#union(type, value, place);
    }
  }

  #string(text: string): void {
    const bytes = encodeUtf8(text);
    this.writer.sint32(bytes.length).raw(bytes);
  }

  #items(type: AvroType, items: readonly [string | number, unknown][], place: Place): void {
    if (items.length > 0) this.writer.sint32(items.length);
    for (const [key, item] of items) {
      if (typeof key === "string") this.#string(key);
      this.value(type, item, within(place, key));
    }
    this.writer.sint32(0);
  }

  #record({ fields }: Of<"record">, value: unknown, place: Place): void {
    if (!isJsonObject(value)) throw misfit(place, "an object");
    const names = fields.map(({ name }) => name);
    const unknown = Object.keys(value).find((name) => !names.includes(name));
    if (unknown !== undefined) {
      const meant = nearestName(unknown, names);
      const hint = meant === undefined ? "" : `; did you mean ${meant}?`;
      throw new Error(`there is no field ${within(place, unknown).path}${hint}`);
    }
    for (const { name, type, fallback } of fields) {
      const inner = within(place, name);
      if (Object.hasOwn(value, name)) this.value(type, value[name], inner);
      else if (fallback === undefined) throw new Error(`${inner.path} is missing`);
      else this.value(type, fallback, { ...inner, isDefault: true });
    }
  }

  #union({ branches, isTagged }: Of<"union">, value: unknown, place: Place): void {
    const members = isJsonObject(value) && !place.isDefault ? Object.entries(value) : [];
    const [tag, content] = (members.length === 1 ? members[0] : undefined) ?? [];
    const named = branches.findIndex(
      (each) => each.name === tag && (isTagged || isNeedlessTag(tag, branches)),
    );
    const takesPlain = (each: AvroType): boolean =>
      isTagged && value !== null
        ? place.isDefault && this.#fits(each, value, place)
        : (each.kind === "null") === (value === null);
    const index = named < 0 ? branches.findIndex(takesPlain) : named;
    const branch = branches[index];
    if (branch === undefined) {
      const forms = branches.map(({ kind, name }) =>
        kind === "null" || !isTagged ? name : `{"${name}":…}`,
      );
      throw misfit(place, forms.join(" or "));
    }
    this.writer.sint32(index);
    this.value(branch, named < 0 ? value : content, { ...place, depth: deeper(place.depth) });
  }

  /** A union's default belongs to the first branch that it fits. */
  #fits(type: AvroType, value: unknown, place: Place): boolean {
    // Outside the `try`, so that a used-up allowance ends the search.
    this.#allowance.spend(1);
    try {
      new AvroWriting(this.#allowance).value(type, value, place);
      return true;
    } catch {
      return false;
    }
  }
}

/** Avro's own JSON names the branch of a nullable type too. A map key or a field is not such a tag. */
function isNeedlessTag(tag: string, branches: readonly AvroType[]): boolean {
  return !branches.some(
    (each) =>
      each.kind === "map" ||
      (each.kind === "record" && each.fields.some(({ name }) => name === tag)),
  );
}

function within({ path, depth, isDefault }: Place, name: string | number): Place {
  return { path: path === "" ? `${name}` : `${path}.${name}`, depth: deeper(depth), isDefault };
}

function misfit({ path }: Place, expected: string): Error {
  return new Error(`${path === "" ? "it" : path} must be ${expected}`);
}

function numberText(value: unknown): string {
  return typeof value === "number" || typeof value === "string" ? String(value) : "";
}

function wholeOf(value: unknown, bits: number, place: Place): bigint {
  const text = numberText(value);
  const isExact = typeof value === "string" || Number.isSafeInteger(value);
  const whole = isExact && WHOLE.test(text) ? BigInt(text) : undefined;
  if (whole !== undefined && BigInt.asIntN(bits, whole) === whole) return whole;
  throw misfit(place, `an integer of ${bits} bits`);
}

function realOf(value: unknown, place: Place): number {
  if (!REAL.test(numberText(value))) throw misfit(place, "a number");
  return Number(value);
}

/** Rounds first, because the shortest text of the largest float is a little above that float. */
function floatOf(value: unknown, place: Place): number {
  const real = realOf(value, place);
  if (Number.isFinite(Math.fround(real)) || !Number.isFinite(real)) return Math.fround(real);
  throw misfit(place, "a number in the range of a float");
}

function bytesOf({ size, decimal }: Of<"bytes">, value: unknown, place: Place): Uint8Array {
  if (decimal !== undefined && !place.isDefault) {
    const bytes = decimalBytes(numberText(value), decimal, size);
    if (bytes !== undefined) return bytes;
    throw misfit(
      place,
      `a decimal of ${decimal.precision} digits, ${decimal.scale} after the point`,
    );
  }
  const expected = `${size === undefined ? "" : `${size} `}bytes in base64`;
  if (typeof value !== "string") throw misfit(place, expected);
  const isBase64 = BASE64.test(value) && value.replace(/=+$/, "").length % 4 !== 1;
  if (!place.isDefault && !isBase64) throw misfit(place, expected);
  const bytes = place.isDefault
    ? Uint8Array.from(value, (character) => character.charCodeAt(0))
    : base64Decode(value);
  if (size !== undefined && bytes.length !== size) throw misfit(place, expected);
  return bytes;
}
