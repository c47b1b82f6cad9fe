// Avro's specification 1.12, "Binary Encoding".
import { decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import { type Allowance, deeper } from "../allowance.ts";
import { PayloadReader } from "../payload-reader.ts";
import type { PayloadDecoder } from "../coding.ts";
import type { Schema } from "../registry.ts";
import { decimalText } from "./avro-decimal.ts";
import { type AvroType, avroTypeOf, type Decimal } from "./avro-type.ts";
import { beginsWithLength, isVariableBytes } from "./top-level-bytes.ts";

/** Pieces are joined at this count, because each takes many times the memory of its characters. */
const PIECES_MAX = 4_096;

export function avroDecoder(schema: Schema): PayloadDecoder {
  const type = avroTypeOf(schema);
  return (payload, allowance) => {
    if (isVariableBytes(type) && !beginsWithLength(payload, type.decimal)) {
      if (type.decimal && payload.length === 0) throw new Error("its bytes end too early");
      allowance.spend(2 * payload.length);
      return { json: bytesJson(payload, type.decimal) };
    }
    return { json: new AvroReading(payload, allowance).whole(type) };
  };
}

/** Writes JSON while it reads, so no value is built and no number is rounded. */
class AvroReading {
  readonly #reader: PayloadReader;
  readonly #allowance: Allowance;
  readonly #pieces: string[] = [];
  #json = "";

  constructor(payload: Uint8Array, allowance: Allowance) {
    this.#reader = new PayloadReader(payload);
    this.#allowance = allowance;
  }

  whole(type: AvroType): string {
    this.#value(type, 0);
    if (this.#reader.leftBytes > 0) throw new Error("bytes are left after its end");
    return this.#json + this.#pieces.join("");
  }

  #write(text: string): void {
    this.#allowance.spend(text.length);
    if (this.#pieces.push(text) === PIECES_MAX) this.#json += this.#pieces.splice(0).join("");
  }

  #value(type: AvroType, depth: number): void {
    const reader = this.#reader;
    switch (type.kind) {
      case "null":
        return this.#write("null");
      case "boolean":
        return this.#write(this.#oneOf(["false", "true"], reader.byte()));
      case "int":
      case "long": {
        const value = reader.zigzag();
        return this.#write(Number.isSafeInteger(Number(value)) ? `${value}` : `"${value}"`);
      }
      case "float":
        return this.#write(realJson(shortestFloat(this.#view(4).getFloat32(0, true))));
      case "double":
        return this.#write(realJson(this.#view(8).getFloat64(0, true)));
      case "string":
        return this.#write(this.#string());
      case "bytes":
        return this.#write(bytesJson(reader.take(type.size ?? this.#number()), type.decimal));
      case "enum":
        return this.#write(JSON.stringify(this.#oneOf(type.symbols, this.#number())));
      case "array":
      case "map":
        this.#write(type.kind === "map" ? "{" : "[");
        this.#items(type.items, type.kind === "map", deeper(depth));
        return this.#write(type.kind === "map" ? "}" : "]");
      case "record":
        this.#write("{");
        for (const [index, field] of type.fields.entries()) {
          this.#write(`${index === 0 ? "" : ","}${JSON.stringify(field.name)}:`);
          this.#value(field.type, deeper(depth));
        }
        return this.#write("}");
      case "union": {
        const branch = this.#oneOf(type.branches, this.#number());
        if (!type.isTagged || branch.kind === "null") return this.#value(branch, deeper(depth));
        this.#write(`{${JSON.stringify(branch.name)}:`);
        this.#value(branch, deeper(depth));
        return this.#write("}");
      }
    }
  }

  /** Blocks of items, up to an empty one. A negative count is followed by the block's size. */
  #items(type: AvroType, hasKeys: boolean, depth: number): void {
    let separator = "";
    for (let count = this.#number(); count !== 0; count = this.#number()) {
      if (count < 0) this.#number();
      for (let index = 0; index < Math.abs(count); index++) {
        this.#write(hasKeys ? `${separator}${this.#string()}:` : separator);
        this.#value(type, depth);
        separator = ",";
      }
    }
  }

  #number(): number {
    return Number(this.#reader.zigzag());
  }

  #string(): string {
    const text = decodeUtf8Strict(this.#reader.take(this.#number()));
    if (text === undefined) throw new Error("it has a string that is not UTF-8");
    return JSON.stringify(text);
  }

  #view(sizeBytes: number): DataView {
    const { buffer, byteOffset } = this.#reader.take(sizeBytes);
    return new DataView(buffer, byteOffset, sizeBytes);
  }

  #oneOf<T>(choices: readonly T[], index: number): T {
    const choice = choices[index];
    if (choice === undefined) throw new Error("it has a choice that the schema lacks");
    return choice;
  }
}

function bytesJson(bytes: Uint8Array, decimal: Decimal | undefined): string {
  return `"${decimal ? decimalText(bytes, decimal) : encodeBase64(bytes)}"`;
}

/** 0.1 for the float nearest to 0.1, which as a double is 0.10000000149011612. */
function shortestFloat(value: number): number {
  for (let digits = 6; digits <= 9 && value !== 0; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

function realJson(value: number): string {
  if (Object.is(value, -0)) return "-0";
  return Number.isFinite(value) ? `${value}` : `"${value}"`;
}
