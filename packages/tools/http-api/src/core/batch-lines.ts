import {
  assert,
  CodedError,
  decodeBase64,
  decodeUtf8Strict,
  encodeUtf8,
  messageOf,
  present,
} from "@stratalog/base";
import { isJsonObject, jsonMember } from "@stratalog/schemas";
import type { z } from "zod";
import { BATCH_LINES } from "./inputs.ts";
import { GATEWAY_LIMITS } from "./limits.ts";
import { checkedInput } from "./match-route.ts";
import { badRequest } from "./problem.ts";
import type { HeaderToSend } from "./request-headers.ts";

type LineKind = keyof typeof BATCH_LINES;
type AnyLine = z.infer<typeof BATCH_LINES.record>;
type EncodedField = "key" | "keyBase64" | "value" | "text" | "base64" | "deleted" | "headers";

/** A line with its key, value and headers as the SDK takes them, and its other fields as given. */
export type BatchLine<Kind extends LineKind> = Omit<
  z.infer<(typeof BATCH_LINES)[Kind]>,
  EncodedField
> & {
  readonly key: string | Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly HeaderToSend[];
};

/** Reads a body with one JSON object on each line. It throws unless every line is valid. */
export function parseBatch<Kind extends LineKind>(kind: Kind, body: Uint8Array): BatchLine<Kind>[] {
  const text = decodeUtf8Strict(body);
  if (text === undefined) throw badRequest("a batch must be UTF-8, with one record on each line");
  const lines: BatchLine<Kind>[] = [];
  for (const { 0: line, index } of text.matchAll(/\S[^\n]*/g)) {
    if (lines.length === GATEWAY_LIMITS.recordCount) {
      throw badRequest(`a batch may have at most ${GATEWAY_LIMITS.recordCount} lines`, 413);
    }
    try {
      lines.push(parseLine(kind, line) as BatchLine<Kind>);
    } catch (error) {
      const number = text.slice(0, index).split("\n").length;
      const message = `line ${number}: ${messageOf(error)}; nothing was stored`;
      throw new CodedError("INVALID_REQUEST", message, { details: { line: number } });
    }
  }
  if (lines.length === 0) throw badRequest("the batch is empty: put one record on each line");
  return lines;
}

function parseLine(kind: LineKind, line: string): object {
  const fields: AnyLine = checkedInput(BATCH_LINES[kind], objectOn(line), "the field");
  const { key, keyBase64, value, text, base64, deleted, headers, ...rest } = fields;
  if ([value, text, base64, deleted].filter((form) => form !== undefined).length !== 1) {
    const forms = kind === "record" ? "value, text, base64 and deleted" : "value, text and base64";
    throw badRequest(`it must have exactly one of ${forms}`);
  }
  if (key !== undefined && keyBase64 !== undefined) throw badRequest("it has key and keyBase64");
  // The parsed value would have its large numbers rounded.
  const valueText = value === undefined ? text : jsonMember(line, "value");
  return {
    ...rest,
    key: key ?? bytesOf(keyBase64),
    value: valueText === undefined ? bytesOf(base64) : encodeUtf8(valueText),
    headers: headerListOf(headers),
  };
}

function objectOn(line: string): object {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    // The check below reports it. The parser's own message would quote the line.
  }
  if (!isJsonObject(parsed)) throw badRequest('it must be one JSON object, such as {"value":17}');
  const { headers } = parsed;
  if (!isJsonObject(headers)) return parsed;
  // The schema would drop a header with the name "__proto__" from an object.
  return { ...parsed, headers: Object.entries(headers).map(([key, value]) => ({ key, value })) };
}

function headerListOf(headers: AnyLine["headers"] = []): HeaderToSend[] {
  assert(Array.isArray(headers), "the headers are a list by now");
  return headers.map((header) =>
    "base64" in header ? { key: header.key, value: bytesOf(header.base64) } : header,
  );
}

function bytesOf(base64: string | undefined): Uint8Array | null {
  return base64 === undefined ? null : present(decodeBase64(base64), "the base64 is checked");
}
