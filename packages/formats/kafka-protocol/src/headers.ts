import type { Api } from "./api.ts";
import { apiVersionsApi } from "./apis/api-versions.ts";
import { structCodec } from "./schema/struct.ts";
import { string } from "./schema/kinds.ts";
import type { MessageReader } from "./schema/message-reader.ts";
import { MessageWriter } from "./schema/message-writer.ts";

/** The start of every request. */
export interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  /** Repeated in the response. */
  readonly correlationId: number;
  readonly clientId: string | null;
}

// "Flexible" versions have varint lengths and tagged fields. The client id is an exception: its
// length is an int16 in every version.
const clientIdCodec = string.nullable().codec({ version: 0, isFlexible: false });
const taggedFieldsCodec = structCodec({}, { version: 0, isFlexible: true });

/**
 * Reads a request's header. Whether tagged fields follow the client id depends on the API, which
 * `findApi` looks up. For an unknown API or version, reading stops after the client id. Throws
 * `MalformedMessage`.
 */
export function readRequestHeader(
  reader: MessageReader,
  findApi: (key: number) => Api | undefined,
): RequestHeader {
  const apiKey = reader.int16();
  const apiVersion = reader.int16();
  const correlationId = reader.int32();
  // The codec reads a text or null.
  const clientId = clientIdCodec.read(reader) as string | null;
  const api = findApi(apiKey);
  if (api?.serves(apiVersion) === true && api.isFlexible(apiVersion)) {
    taggedFieldsCodec.read(reader);
  }
  return { apiKey, apiVersion, correlationId, clientId };
}

/** Writes a request's header, as clients do. */
export function writeRequestHeader(writer: MessageWriter, api: Api, header: RequestHeader): void {
  writer.int16(header.apiKey);
  writer.int16(header.apiVersion);
  writer.int32(header.correlationId);
  clientIdCodec.write(writer, header.clientId);
  if (api.isFlexible(header.apiVersion)) taggedFieldsCodec.write(writer, {});
}

/**
 * Whether a response has tagged fields in its header. ApiVersions never does, because the client
 * may not know the version of the answer.
 */
export function hasFlexibleResponseHeader(api: Api, version: number): boolean {
  return api.isFlexible(version) && api.key !== apiVersionsApi.key;
}

/** Reads a response's header, as clients do, and returns its correlation id. */
export function readResponseHeader(reader: MessageReader, api: Api, version: number): number {
  const correlationId = reader.int32();
  if (hasFlexibleResponseHeader(api, version)) taggedFieldsCodec.read(reader);
  return correlationId;
}

/** A complete response with its length and header, in pieces. */
export function encodeResponse(
  api: Api,
  { apiVersion, correlationId }: Pick<RequestHeader, "apiVersion" | "correlationId">,
  write: (writer: MessageWriter) => void,
): readonly Uint8Array[] {
  const writer = new MessageWriter();
  // A placeholder for the length, which is filled in below.
  writer.int32(0);
  writer.int32(correlationId);
  if (hasFlexibleResponseHeader(api, apiVersion)) writer.varint(0);
  write(writer);
  const bodyBytes = writer.size - 4;
  const pieces = writer.finish();
  const first = pieces[0];
  if (first !== undefined) {
    new DataView(first.buffer, first.byteOffset, 4).setInt32(0, bodyBytes);
  }
  return pieces;
}
