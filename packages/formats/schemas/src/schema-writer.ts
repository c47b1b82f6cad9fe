import { CodedError } from "@stratalog/base";
import { withSchemaId } from "@stratalog/record-batch";
import { avroEncoder } from "./avro/avro-encoder.ts";
import { type PayloadEncoder, ofType } from "./coding.ts";
import { jsonEncoder } from "./json-schema.ts";
import { protobufEncoder } from "./protobuf/protobuf-coding.ts";
import { loadSchema, type Registry, reasonOf, type Schema, type SchemaQuery } from "./registry.ts";

const ENCODERS: Readonly<Record<string, (schema: Schema, message?: string) => PayloadEncoder>> = {
  AVRO: avroEncoder,
  PROTOBUF: protobufEncoder,
  JSON: jsonEncoder,
};

/** Writes keys or values by one schema. Errors: SERDE_FAILED. */
export class SchemaWriter {
  readonly #id: number;
  readonly #encoder: PayloadEncoder;

  /** `message` names a message of a Protobuf schema. Default: its first. */
  static async load(
    registry: Registry,
    query: SchemaQuery,
    message?: string,
  ): Promise<SchemaWriter> {
    try {
      const schema = await loadSchema(registry, query);
      if (message !== undefined && schema.type !== "PROTOBUF") {
        throw new Error(`schema ${schema.id} is not a Protobuf schema, and has no messages`);
      }
      return new SchemaWriter(schema.id, ofType(ENCODERS, schema.type)(schema, message));
    } catch (cause) {
      throw new CodedError("SERDE_FAILED", reasonOf(cause), { cause });
    }
  }

  private constructor(id: number, encoder: PayloadEncoder) {
    this.#id = id;
    this.#encoder = encoder;
  }

  /** The schema's id and the encoded value. */
  encode(json: string): Uint8Array {
    try {
      return withSchemaId(this.#id, this.#encoder(json));
    } catch (cause) {
      const what =
        cause instanceof SyntaxError ? "it is not JSON" : `it does not fit schema ${this.#id}`;
      throw new CodedError("SERDE_FAILED", `${what}: ${reasonOf(cause)}`, { cause });
    }
  }
}
