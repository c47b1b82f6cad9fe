import { type RecordView, schemaFrameOf } from "@stratalog/record-batch";
import type { Allowance, DecodedPart, SchemaReader } from "@stratalog/schemas";
import { browserClock } from "../browser/browser-time.ts";
import { plainText, unframed } from "../core/byte-content.ts";
import { jsonIn } from "../core/json-text.ts";
import { type DecodedRecord, hasSchemaId } from "../core/record-row.ts";
import { fetchSchema } from "../data/api.ts";

/** Of all records of one read. The allowance of each alone would let many small ones add up. */
const READ_CHARACTERS_MAX = 128 * 1024 * 1024;
const TOO_MUCH = "the records that were read with it contain too much JSON; open it on its own";

/** The schemas of the topic that was read last. The right to ask for them is the topic's. */
let last: { readonly topic: string; readonly reader: SchemaReader } | undefined;

/** Decodes the records of one read by their schemas. */
export class SchemaDecoding {
  readonly #topic: string;
  #tools: Promise<{ reader: SchemaReader; allowance: Allowance }> | undefined;

  constructor(topic: string) {
    this.#topic = topic;
  }

  async decode<Each extends RecordView>(record: Each): Promise<Each & DecodedRecord> {
    const key = await this.#part("key", record.key);
    const value = await this.#part("value", record.value);
    return { ...record, decoded: { key, value } };
  }

  async #part(part: "key" | "value", bytes: Uint8Array | null): Promise<DecodedPart | undefined> {
    const frame = bytes === null ? undefined : schemaFrameOf(bytes);
    if (bytes === null || frame === undefined) return undefined;
    const { schemaId, mayBeText } = unframed(bytes);
    const text = (mayBeText ? plainText(frame.payload) : undefined) ?? "";
    const isJson = mayBeText && jsonIn(text) !== undefined;
    // JSON behind an id needs no registry. But a space or quote may be the length of an Avro string.
    if (isJson && /^[{[]/.test(text)) return undefined;
    const tools = await (this.#tools ??= this.#load()).catch(() => undefined);
    const decoded = tools
      ? await tools.reader.decode(bytes, tools.allowance, part)
      : { schemaId: frame.schemaId, problem: "the decoders could not be loaded; reload the page" };
    // Eight bytes that no schema decodes are taken for a number.
    return (isJson || schemaId === undefined) && decoded?.json === undefined ? undefined : decoded;
  }

  async #load() {
    const topic = this.#topic;
    const { Allowance, SchemaReader } = await import("./schema-decoders.ts");
    if (last?.topic !== topic) {
      const nowMs = (): number => browserClock.monotonicMs();
      last = { topic, reader: new SchemaReader((query) => fetchSchema(topic, query), nowMs) };
    }
    return { reader: last.reader, allowance: new Allowance(READ_CHARACTERS_MAX, TOO_MUCH) };
  }
}

/** The records, each with what its schemas make of it. */
export async function decodeRecords<Each extends RecordView>(
  topic: string,
  records: readonly Each[],
): Promise<readonly (Each & DecodedRecord)[]> {
  const decoding = new SchemaDecoding(topic);
  const decoded: (Each & DecodedRecord)[] = [];
  for (const record of records) {
    decoded.push(hasSchemaId(record) ? await decoding.decode(record) : record);
  }
  return decoded;
}
