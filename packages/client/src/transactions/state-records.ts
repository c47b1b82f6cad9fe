import { decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import { bytesInPlace, type ConsumedRecord } from "../core/consumed-record.ts";
import type { StateRecord } from "./core/state-table.ts";
import type { EncodedOutput } from "./output-encoder.ts";

/** The most that one state takes, with its key and name. */
export const STATE_BYTES_MAX = 1_000_000;
/** The last record of each transaction and partition names its writer in this header. */
export const WRITER_HEADER = "stratalog.states";
/** Begins the text of a key that is not UTF-8. No decoded text has a lone surrogate. */
const BINARY = "\ud800";

/** A group, and the sum of the input offsets that its states include. */
export type StatesWriter = readonly [group: string, offsetSum: number];

/** One text for each key. Undefined for a record without a key. */
export function keyTextOf(record: ConsumedRecord<unknown, unknown>): string | undefined {
  const text = record.keyText();
  // Different keys that are not UTF-8 can have the same text with replacement characters.
  const bytes = text?.includes("\uFFFD") === true ? bytesInPlace(record, "key") : null;
  if (bytes === null) return text ?? undefined;
  return decodeUtf8Strict(bytes) ?? BINARY + encodeBase64(bytes);
}

/** A state's bytes in the form in which a table keeps them. */
export function storedValueOf(bytes: Uint8Array): string {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes);
  return buffer.toString("latin1");
}

/** The state in a record of the topic of the states. Undefined for any other record. */
export function stateIn(record: ConsumedRecord): StateRecord | undefined {
  let parts: unknown;
  try {
    parts = JSON.parse(record.keyText() ?? "");
  } catch {
    return undefined;
  }
  if (!Array.isArray(parts) || typeof parts[1] !== "string") return undefined;
  const [given, name] = parts as [string | { base64?: string } | null, string];
  const bytes = bytesInPlace(record, "value");
  const value = bytes && storedValueOf(bytes);
  const key = typeof given === "string" ? given : BINARY + given?.base64;
  return { key, name, value, timeMs: record.timestamp };
}

/** The records that store changed states. Without `keepsTimes` they get the present time. */
export function stateOutputs(
  place: { readonly topic: string; readonly partition: number; readonly keepsTimes: boolean },
  changes: readonly StateRecord[],
  writer: StatesWriter,
): readonly EncodedOutput[] {
  const { topic, partition, keepsTimes } = place;
  return changes.map(({ key, name, value, timeMs }, index) => {
    const shown = key.startsWith(BINARY) ? { base64: key.slice(BINARY.length) } : key;
    const output: { -readonly [Field in keyof EncodedOutput]: EncodedOutput[Field] } = {
      topic,
      partition,
      key: Buffer.from(JSON.stringify([shown, name])),
      value: value === null ? null : Buffer.from(value, "latin1"),
    };
    if (keepsTimes) output.timestamp = new Date(timeMs);
    if (index === changes.length - 1) output.headers = { [WRITER_HEADER]: JSON.stringify(writer) };
    return output;
  });
}
