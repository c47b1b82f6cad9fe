import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import { badRequest, quotedInput } from "./problem.ts";

/** A header of a record that is being sent. */
export interface HeaderToSend {
  readonly key: string;
  readonly value: Uint8Array | string | null;
}

/** A request's header with this prefix becomes a header of its records. */
export const RECORD_HEADER_PREFIX = "stratalog-header-";
/** What `Idempotency-Key` may be. Runtimes disagree on how other characters travel in a header. */
export const IDEMPOTENCY_KEY = /^[ -~]{1,1000}$/;

/** The token of the header `Authorization`; undefined without that header. */
export function bearerTokenOf(authorization: string | undefined): string | undefined {
  if (authorization === undefined) return undefined;
  const token = /^bearer +([!-~]+)$/i.exec(authorization)?.[1];
  if (token !== undefined) return token;
  const message = 'the header Authorization must be "Bearer" and a token of the cluster';
  throw new CodedError("AUTHENTICATION_FAILED", message);
}

/** The message id in the header `Idempotency-Key`. */
export function messageIdOf(header: string | readonly string[] | undefined): string | undefined {
  if (header === undefined) return undefined;
  if (typeof header === "string" && IDEMPOTENCY_KEY.test(header)) return header;
  throw badRequest("the header Idempotency-Key must have 1 to 1,000 printable ASCII characters");
}

/** The headers for a request's records. `rawHeaders` has names and values in turn. */
export function recordHeadersOf(rawHeaders: readonly string[]): HeaderToSend[] {
  const headers: HeaderToSend[] = [];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] ?? "";
    if (name.length < RECORD_HEADER_PREFIX.length) continue;
    // Proxies change the case of names, so only an escape can stand for a capital letter.
    const lowered = name.toLowerCase();
    if (!lowered.startsWith(RECORD_HEADER_PREFIX)) continue;
    const key = decodeUtf8Strict(unescaped(lowered.slice(RECORD_HEADER_PREFIX.length), name));
    if (key === undefined) throw badRequest(`the header ${quotedInput(name)} is not UTF-8`);
    headers.push({ key, value: unescaped(rawHeaders[at + 1] ?? "", name) });
  }
  return headers;
}

/** Each character of a header's text is one byte, and so is each percent escape. */
function unescaped(text: string, header: string): Uint8Array {
  if (/%(?![\da-f]{2})/i.test(text)) {
    throw badRequest(`the header ${quotedInput(header)} must be percent-encoded: write % as %25`);
  }
  const binary = text.replaceAll(/%(..)/g, (_escape, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}
