import { type SchemaFrame, schemaFrameOf } from "@stratalog/record-batch";
import { type Allowance, allowanceFor } from "./allowance.ts";
import { avroDecoder } from "./avro/avro-decoder.ts";
import { type PayloadDecoder, ofType } from "./coding.ts";
import { jsonDecoder } from "./json-schema.ts";
import { protobufDecoder } from "./protobuf/protobuf-coding.ts";
import { type LookUpFailure, RecentFailures } from "./recent-failures.ts";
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
  /** It could not be decoded, and may well be other data that only begins like an id. */
  readonly isLookalike?: true;
}

const DECODERS: Readonly<Record<string, (schema: Schema) => PayloadDecoder>> = {
  AVRO: avroDecoder,
  PROTOBUF: protobufDecoder,
  JSON: () => jsonDecoder,
};

/** A 64-bit number, such as a time in milliseconds, begins with a zero and leaves this much. */
const LONG_PAYLOAD_BYTES = 3;
/** Registries count upwards, and rarely reach this id. Random bytes nearly always exceed it. */
const USUAL_ID_MAX = 2 ** 24;
/** Of all kept schemas. Each counts for 4 KiB at least. */
const KEPT_CHARACTERS_MAX = 16 * 1024 * 1024;
const KEPT_CHARACTERS_MIN = 4 * 1024;

/** Decodes keys and values by the schemas of one registry. A failure is a result. */
export class SchemaReader {
  readonly #registry: Registry;
  readonly #nowMs: () => number;
  /** Oldest first. */
  readonly #kept = new Map<number, { readonly decoder: PayloadDecoder; readonly size: number }>();
  readonly #loading = new Map<number, Promise<PayloadDecoder | LookUpFailure>>();
  /** By kind of data, so that data without a schema never stops the look-ups for other data. */
  readonly #failures = new Map<string, RecentFailures>();
  #keptSize = 0;

  constructor(registry: Registry, nowMs: () => number) {
    this.#registry = registry;
    this.#nowMs = nowMs;
  }

  /** Undefined for bytes without an id. `shared` bounds the work of many calls together. */
  async decode(
    bytes: Uint8Array | null,
    shared?: Allowance,
    part: "key" | "value" = "value",
  ): Promise<DecodedPart | undefined> {
    const frame = bytes === null ? undefined : schemaFrameOf(bytes);
    if (frame === undefined) return undefined;
    const { schemaId, payload } = frame;
    const decoder = this.#kept.get(schemaId)?.decoder ?? (await this.#find(frame, part));
    if (typeof decoder === "string") return undecoded(frame, decoder);
    try {
      const { json, message, gap } = decoder(payload, allowanceFor(payload, shared));
      return { schemaId, json, message, problem: gap };
    } catch (error) {
      return undecoded(frame, `schema ${schemaId} does not decode it: ${reasonOf(error)}`);
    }
  }

  /** The decoder of an id, or why there is none. */
  async #find(frame: SchemaFrame, part: string): Promise<PayloadDecoder | string> {
    const [id, kind] = [frame.schemaId, `${part} ${resemblanceOf(frame)}`];
    const failures = this.#failures.get(kind) ?? new RecentFailures();
    this.#failures.set(kind, failures);
    const problem = failures.problemOf(id, this.#nowMs());
    if (problem !== undefined) return problem;
    const load = this.#loading.get(id) ?? this.#load(id).finally(() => this.#loading.delete(id));
    this.#loading.set(id, load);
    const loaded = await load;
    if (typeof loaded === "function") return loaded;
    failures.add(id, loaded, this.#nowMs());
    return loaded.problem;
  }

  async #load(id: number): Promise<PayloadDecoder | LookUpFailure> {
    let schema: Schema | undefined;
    try {
      schema = await loadSchema(this.#registry, { id });
      const decoder = ofType(DECODERS, schema.type)(schema);
      this.#keep(schema, decoder);
      return decoder;
    } catch (error) {
      const problem = `${schema === undefined ? "" : `schema ${id} is unusable: `}${reasonOf(error)}`;
      return { problem, isOutage: error instanceof RegistryDown };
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

/** What else the bytes of a frame are likely to be. */
function resemblanceOf({ schemaId, payload }: SchemaFrame): "long" | "random" | "none" {
  if (schemaId > USUAL_ID_MAX) return "random";
  return payload.length === LONG_PAYLOAD_BYTES ? "long" : "none";
}

function undecoded(frame: SchemaFrame, problem: string): DecodedPart {
  const isLookalike = resemblanceOf(frame) !== "none";
  return { schemaId: frame.schemaId, problem, ...(isLookalike && { isLookalike }) };
}
