import { schemaFrameOf } from "@stratalog/record-batch";
import { type Allowance, allowanceFor } from "./allowance.ts";
import { avroDecoder } from "./avro/avro-decoder.ts";
import { type PayloadDecoder, ofType } from "./coding.ts";
import { jsonDecoder } from "./json-schema.ts";
import { protobufDecoder } from "./protobuf/protobuf-coding.ts";
import { loadSchema, type Registry, RegistryDown, reasonOf, type Schema } from "./registry.ts";

/** What became of a key or value that begins with the id of a schema. */
export interface DecodedPart {
  readonly schemaId: number;
  /** On one line; undefined when it could not be decoded. */
  readonly json?: string | undefined;
  /** The full name of its Protobuf message. */
  readonly message?: string | undefined;
  /** Why there is no JSON, or what it lacks: a sentence without its full stop. */
  readonly problem?: string | undefined;
}

const DECODERS: Readonly<Record<string, (schema: Schema) => PayloadDecoder>> = {
  AVRO: avroDecoder,
  PROTOBUF: protobufDecoder,
  JSON: () => jsonDecoder,
};

/** A failure is believed for this long. */
const RETRY_MS = 30_000;
/** Binary data may begin like an id, each record with another. The registry is spared most. */
const FAILURES_MAX = 100;
/** Of all kept schemas. Each counts for 4 KiB at least. */
const KEPT_CHARACTERS_MAX = 16 * 1024 * 1024;
const KEPT_CHARACTERS_MIN = 4 * 1024;

/** Decodes keys and values by the schemas of one registry. A failure is a result. */
export class SchemaReader {
  readonly #registry: Registry;
  readonly #nowMs: () => number;
  /** Oldest first. */
  readonly #kept = new Map<number, { readonly decoder: PayloadDecoder; readonly size: number }>();
  readonly #loading = new Map<number, Promise<PayloadDecoder | string>>();
  readonly #failures = new Map<number, string>();
  #keptSize = 0;
  /** Why no schema is asked for at present. */
  #outage: string | undefined;
  #failedAtMs = -Infinity;

  constructor(registry: Registry, nowMs: () => number) {
    this.#registry = registry;
    this.#nowMs = nowMs;
  }

  /** Undefined for bytes without an id. `shared` bounds the work of many calls together. */
  async decode(bytes: Uint8Array | null, shared?: Allowance): Promise<DecodedPart | undefined> {
    const frame = bytes === null ? undefined : schemaFrameOf(bytes);
    if (frame === undefined) return undefined;
    const { schemaId, payload } = frame;
    const decoder = this.#kept.get(schemaId)?.decoder ?? (await this.#find(schemaId));
    if (typeof decoder === "string") return { schemaId, problem: decoder };
    try {
      const { json, message, gap } = decoder(payload, allowanceFor(payload, shared));
      return { schemaId, json, message, problem: gap };
    } catch (error) {
      return { schemaId, problem: `schema ${schemaId} does not decode it: ${reasonOf(error)}` };
    }
  }

  /** The decoder of an id, or why there is none. */
  async #find(id: number): Promise<PayloadDecoder | string> {
    if (this.#nowMs() - this.#failedAtMs >= RETRY_MS) {
      this.#failures.clear();
      this.#outage = undefined;
    }
    const problem = this.#failures.get(id) ?? this.#outage;
    if (problem !== undefined) return problem;
    const load = this.#loading.get(id) ?? this.#load(id).finally(() => this.#loading.delete(id));
    this.#loading.set(id, load);
    return await load;
  }

  async #load(id: number): Promise<PayloadDecoder | string> {
    let schema: Schema | undefined;
    try {
      schema = await loadSchema(this.#registry, { id });
      const decoder = ofType(DECODERS, schema.type)(schema);
      this.#keep(schema, decoder);
      return decoder;
    } catch (error) {
      const problem = `${schema === undefined ? "" : `schema ${id} is unusable: `}${reasonOf(error)}`;
      if (this.#failures.size === 0 || error instanceof RegistryDown) {
        this.#failedAtMs = this.#nowMs();
      }
      this.#failures.set(id, problem);
      if (error instanceof RegistryDown) this.#outage = problem;
      else if (this.#failures.size >= FAILURES_MAX) {
        this.#outage = `the schema registry is not asked for a while, after ${FAILURES_MAX} ids failed`;
      }
      return problem;
    }
  }

  #keep({ id, text, references }: Schema, decoder: PayloadDecoder): void {
    const characterCount = references.reduce((sum, each) => sum + each.text.length, text.length);
    const size = Math.max(characterCount, KEPT_CHARACTERS_MIN);
    this.#keptSize += size;
    for (const [oldest, kept] of this.#kept) {
      if (this.#keptSize <= KEPT_CHARACTERS_MAX) break;
      this.#kept.delete(oldest);
      this.#keptSize -= kept.size;
    }
    this.#kept.set(id, { decoder, size });
  }
}
