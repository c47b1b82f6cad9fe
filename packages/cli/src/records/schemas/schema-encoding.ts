import { CodedError, compactJson, decodeUtf8Strict, jsonMembers } from "@stratalog/base";
import {
  type Registry,
  type SchemaQuery,
  type SchemaReader,
  SchemaWriter,
} from "@stratalog/schemas";
import { badLine } from "../bad-line.ts";
import type { InputRecord } from "../input-record.ts";
import { NOT_UTF8 } from "../json-line.ts";
import { readerOf } from "../../shared/open-registry.ts";
import type { ProduceCommandOptions } from "../produce-options.ts";

type Part = "key" | "value";

/** An input may name another schema in each line. */
const WRITERS_MAX = 1_000;

/** Turns the JSON of an input's keys and values into bytes, by the schemas of a registry. */
export class SchemaEncoding {
  readonly #registry: Registry;
  readonly #reader: SchemaReader;
  readonly #options: ProduceCommandOptions;
  readonly #writers = new Map<string, SchemaWriter>();

  /** Loads the schemas that flags name, so that a wrong one fails before any line is read. */
  static async open(registry: Registry, options: ProduceCommandOptions): Promise<SchemaEncoding> {
    const encoding = new SchemaEncoding(registry, await readerOf(registry), options);
    for (const part of ["key", "value"] as const) {
      await encoding.#writerOfFlag(part).catch((error: unknown) => {
        throw new CodedError(
          "INVALID_REQUEST",
          `--${part}-schema: ${CodedError.from(error).message}`,
        );
      });
    }
    return encoding;
  }

  private constructor(registry: Registry, reader: SchemaReader, options: ProduceCommandOptions) {
    this.#registry = registry;
    this.#reader = reader;
    this.#options = options;
  }

  /** Errors: INVALID_REQUEST with the line's number. */
  async encode(record: InputRecord, line: number): Promise<InputRecord> {
    const encoded = { ...record };
    const members = jsonMembers(record.lineWithJson ?? "");
    for (const part of ["key", "value"] as const) {
      const printed = members.get(part);
      const json = printed?.startsWith("{") === true ? jsonMembers(printed).get("json") : undefined;
      try {
        encoded[part] = await (printed === undefined || json === undefined
          ? this.#fromText(part, record[part])
          : this.#fromPrinted(part, record[part], { json, labels: JSON.parse(printed) }));
      } catch (error) {
        throw badLine(
          line,
          `has a ${part} that cannot be stored: ${CodedError.from(error).message}`,
        );
      }
    }
    return encoded;
  }

  async #fromText(part: Part, bytes: Uint8Array | null): Promise<Uint8Array | null> {
    const writer = await this.#writerOfFlag(part);
    if (writer === undefined || bytes === null) return bytes;
    const text = decodeUtf8Strict(bytes);
    if (text === undefined) throw new Error(`it ${NOT_UTF8}`);
    if (part === "value" || this.#options.keyField === undefined) return writer.encode(text);
    // The key of a field has lost its quotes, if it had any.
    try {
      return writer.encode(JSON.stringify(text));
    } catch (error) {
      if (!/^(?:-?\d|true$|false$)/.test(text)) throw error;
      return writer.encode(text);
    }
  }

  /** A key or value as `--json` prints it. Its bytes stay exact unless its JSON or schema changed. */
  async #fromPrinted(
    part: Part,
    bytes: Uint8Array | null,
    { json, labels }: { readonly json: string; readonly labels: Readonly<Record<string, unknown>> },
  ): Promise<Uint8Array> {
    const ofFlag = await this.#writerOfFlag(part);
    if (ofFlag !== undefined) return ofFlag.encode(json);
    const { schemaId: id, message } = labels;
    if (typeof id !== "number" || !Number.isInteger(id) || id < 1) {
      throw new Error(`its "json" needs a "schemaId" beside it, or --${part}-schema`);
    }
    const stored = await this.#reader.decode(bytes, undefined, part);
    const isSame = stored?.schemaId === id && stored.message === (message ?? stored.message);
    if (bytes !== null && isSame && stored.json !== undefined && meansSame(stored.json, json)) {
      return bytes;
    }
    return (await this.#writer({ id }, typeof message === "string" ? message : undefined)).encode(
      json,
    );
  }

  async #writerOfFlag(part: Part): Promise<SchemaWriter | undefined> {
    const query = this.#options[`${part}Schema`];
    return query && (await this.#writer(query, this.#options[`${part}Message`]));
  }

  async #writer(query: SchemaQuery, message: string | undefined): Promise<SchemaWriter> {
    const name = JSON.stringify([query, message]);
    const writer =
      this.#writers.get(name) ?? (await SchemaWriter.load(this.#registry, query, message));
    if (this.#writers.size < WRITERS_MAX) this.#writers.set(name, writer);
    return writer;
  }
}

/** Programs on the way may have changed white space and escapes. Digits are compared as written. */
function meansSame(first: string, second: string): boolean {
  const plain = (json: string): string =>
    compactJson(json, (quoted) => JSON.stringify(JSON.parse(quoted)));
  return first === second || plain(first) === plain(second);
}
