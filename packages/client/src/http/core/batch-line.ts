// Every write goes to a `/batch` route, because only its lines can carry any key, header and value.
import { CodedError, encodeBase64, encodeUtf8, isoTextOf, looksLikeSeconds } from "@stratalog/base";
import { fromPublicTime } from "../../core/public-time.ts";
import { bufferBytes } from "../../core/serdes/buffer-source.ts";
import { builtInClassOf, jsonForm } from "../../core/serdes/json-form.ts";
import { checkKey, serializePlain } from "../../core/serdes/serde.ts";

interface Content {
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers?: unknown;
  readonly timestamp?: unknown;
  readonly at?: unknown;
  readonly delayMs?: unknown;
  readonly backoffMs?: unknown;
}

/** The line of a record or a job. The gateway checks the fields that are passed on as they are. */
export function recordLine({
  key = null,
  value,
  headers,
  timestamp,
  at,
  delayMs,
  backoffMs,
  ...rest
}: Content): string {
  checkKey(key);
  const [keyData, data] = [serializePlain(key), serializePlain(value)];
  return JSON.stringify({
    ...rest,
    ...(keyData !== null && member("key", "keyBase64", keyData)),
    ...(data === null ? { deleted: true } : member("text", "base64", data)),
    headers: headerList(headers),
    timestamp: lineTime(timestamp, "timestamp"),
    at: roundedUp(lineTime(at, "at")),
    delayMs: roundedUp(delayMs),
    backoffMs: roundedUp(backoffMs),
  });
}

/** The line of an event. */
export function eventLine(event: unknown, headers: unknown): string {
  if (event === null) throw new CodedError("INVALID_REQUEST", "append: an event cannot be null");
  return JSON.stringify({ text: jsonForm(event, "refused"), headers: headerList(headers) });
}

/** A time in milliseconds, or in ISO 8601 where the gateway would take those for seconds. */
function lineTime(time: unknown, name: string): number | string | undefined {
  if (time === undefined) return undefined;
  const timeMs = fromPublicTime(time, name);
  return looksLikeSeconds(timeMs) ? isoTextOf(timeMs) : timeMs;
}

/** The gateway takes only integers, but a random jitter makes fractions, which the SDK takes. */
function roundedUp(ms: unknown): unknown {
  return typeof ms === "number" && ms > 0 ? Math.ceil(ms) : ms;
}

function member(textName: string, base64Name: string, data: string | Uint8Array): object {
  if (typeof data !== "string") return { [base64Name]: encodeBase64(data) };
  // The gateway refuses half of a surrogate pair, which the SDK stores as U+FFFD.
  if (/\p{Surrogate}/u.test(data)) return member(textName, base64Name, encodeUtf8(data));
  return { [textName]: data };
}

function headerList(headers: unknown = []): object[] {
  const refusal = (problem: string) => new CodedError("INVALID_REQUEST", `headers: ${problem}`);
  // A Map or a Headers has no fields, so its content would be lost.
  if (!Array.isArray(headers) && builtInClassOf(headers) !== "Object") {
    throw refusal("pass a plain object, or a list of { key, value }");
  }
  const list: readonly ({ key?: unknown; value?: unknown } | null)[] = Array.isArray(headers)
    ? headers
    : Object.entries(headers as object).map(([key, value]: [string, unknown]) => ({ key, value }));
  return list.map((header) => {
    const { key, value } = header ?? {};
    const data = value === null || typeof value === "string" ? value : bufferBytes(value);
    if (typeof key !== "string" || data === undefined) {
      throw refusal("each name must be a string, and each value a string, bytes or null");
    }
    return { key, ...(data === null ? { value: null } : member("value", "base64", data)) };
  });
}
