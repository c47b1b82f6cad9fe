import type { ValueCodec, Encoding } from "./schema/encoding.ts";
import type { Decoded, Encoded, Fields } from "./schema/field.ts";
import type { MessageReader } from "./schema/message-reader.ts";
import type { MessageWriter } from "./schema/message-writer.ts";
import { structCodec } from "./schema/struct.ts";

/** The table of one API: its number, the versions that are served, and the fields of both messages. */
export interface ApiTable<Request extends Fields, Response extends Fields> {
  readonly name: string;
  readonly key: number;
  /** First and last version. */
  readonly versions: readonly [number, number];
  /** First version with compact lengths and tagged fields; undefined: none. */
  readonly flexibleSince?: number;
  readonly request: Request;
  readonly response: Response;
}

interface MessageCodecs {
  readonly request: ValueCodec<unknown>;
  readonly response: ValueCodec<unknown>;
}

/** One API of the protocol. Its codecs are made from its table, one per version in use. */
export class Api<Request extends Fields = Fields, Response extends Fields = Fields> {
  readonly name: string;
  readonly key: number;
  readonly versions: readonly [number, number];
  readonly table: ApiTable<Request, Response>;
  readonly #codecs = new Map<number, MessageCodecs>();

  constructor(table: ApiTable<Request, Response>) {
    this.table = table;
    this.name = table.name;
    this.key = table.key;
    this.versions = table.versions;
  }

  serves(version: number): boolean {
    const [first, last] = this.versions;
    return version >= first && version <= last;
  }

  isFlexible(version: number): boolean {
    return version >= (this.table.flexibleSince ?? Number.POSITIVE_INFINITY);
  }

  /** Throws `MalformedMessage`. */
  readRequest(reader: MessageReader, version: number): Decoded<Request> {
    // The cast is safe, as in `readResponse`: codec and type derive from the same fields.
    return this.#codecsOf(version).request.read(reader) as Decoded<Request>;
  }

  writeRequest(writer: MessageWriter, version: number, request: Encoded<Request>): void {
    this.#codecsOf(version).request.write(writer, request);
  }

  /** Throws `MalformedMessage`. */
  readResponse(reader: MessageReader, version: number): Decoded<Response> {
    return this.#codecsOf(version).response.read(reader) as Decoded<Response>;
  }

  writeResponse(writer: MessageWriter, version: number, response: Encoded<Response>): void {
    this.#codecsOf(version).response.write(writer, response);
  }

  #codecsOf(version: number): MessageCodecs {
    const known = this.#codecs.get(version);
    if (known !== undefined) return known;
    const encoding: Encoding = { version, isFlexible: this.isFlexible(version) };
    const made = {
      request: structCodec(this.table.request, encoding),
      response: structCodec(this.table.response, encoding),
    };
    this.#codecs.set(version, made);
    return made;
  }
}

/** Defines an API; its types follow from the table. */
export function api<Request extends Fields, Response extends Fields>(
  table: ApiTable<Request, Response>,
): Api<Request, Response> {
  return new Api(table);
}

/** A decoded request. */
export type RequestOf<A extends Api> = Decoded<A["table"]["request"]>;

/** A request to encode. */
export type RequestTo<A extends Api> = Encoded<A["table"]["request"]>;

/** A decoded response. */
export type ResponseOf<A extends Api> = Decoded<A["table"]["response"]>;

/** A response to encode. */
export type ResponseTo<A extends Api> = Encoded<A["table"]["response"]>;
