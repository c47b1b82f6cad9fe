// Every write goes to a `/batch` route, because only its lines can carry any key, header and value.
import { CodedError, encodeBase64, encodeUtf8, isoTextOf, looksLikeSeconds } from "@stratalog/base";
import { fromPublicTime } from "../../core/public-time.ts";
import { bufferBytes } from "../../core/serdes/buffer-source.ts";
import { builtInClassOf, jsonForm } from "../../core/serdes/json-form.ts";
import { checkKey, serializePlain } from "../../core/serdes/serde.ts";

interface Content {
  readonly key?: unknown;
  readonly value: unknown;
  readonly id?: unknown;
  readonly partition?: unknown;
  readonly headers?: unknown;
  readonly timestamp?: unknown;
  readonly at?: unknown;
  readonly delayMs?: unknown;
  readonly backoffMs?: unknown;
  readonly priority?: unknown;
  readonly attempts?: unknown;
}

/** The line of a record or a job. The gateway checks the fields that are passed on as they are. */
export function recordLine(content: Content): string {
  const { key = null, value, id, partition, headers, timestamp } = content;
  checkKey(key);
  const [keyData, data] = [serializePlain(key), serializePlain(value)];
  const line: Record<string, unknown> = {};
  if (keyData !== null) setData(line, "key", "keyBase64", keyData);
  if (data === null) line["deleted"] = true;
  else setData(line, "text", "base64", data);
  // `JSON.stringify` would leave undefined fields out, but is slower with them.
  const set = (name: string, field: unknown): void => {
    if (field !== undefined) line[name] = field;
  };
  set("id", id);
  set("partition", partition);
  set("headers", headerList(headers));
  set("timestamp", lineTime(timestamp, "timestamp"));
  set("at", roundedUp(lineTime(content.at, "at")));
  set("delayMs", roundedUp(content.delayMs));
  set("backoffMs", roundedUp(content.backoffMs));
  set("priority", content.priority);
  set("attempts", content.attempts);
  return JSON.stringify(line);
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

function setData(
  fields: Record<string, unknown>,
  textName: string,
  base64Name: string,
  data: string | Uint8Array,
): void {
  if (typeof data !== "string") fields[base64Name] = encodeBase64(data);
  // The gateway refuses half of a surrogate pair, which the SDK stores as U+FFFD.
  else if (/\p{Surrogate}/u.test(data)) fields[base64Name] = encodeBase64(encodeUtf8(data));
  else fields[textName] = data;
}

function headerList(headers: unknown): object[] | undefined {
  if (headers === undefined) return undefined;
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
    if (data === null) return { key, value: null };
    const fields = { key };
    setData(fields, "value", "base64", data);
    return fields;
  });
}
