import { decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import { bytesInPlace, type ConsumedRecord } from "../core/consumed-record.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import type { StateRecord } from "./core/state-table.ts";
import { type InputPosition, type StatesPosition, sumOf } from "./core/states-verdict.ts";
import { type KeyUse, type KeptState, valueOf } from "./core/stored-key.ts";

/** The most that one state takes, with its key and name. */
export const STATE_BYTES_MAX = 1_000_000;
/** The last record of each transaction and partition names its writer in this header. */
const WRITER_HEADER = "stratalog.states";
/** That record has the offset of each input in this one. Release 0.11.0 reads only their sum. */
const OFFSETS_HEADER = "stratalog.offsets";
/** A state with a deadline: the time of its record, when that was handled, and the duration. */
const DEADLINE_HEADER = "stratalog.deadline";
/** With `idleMs`: the time of the key's last record, when that was handled, and the slack. */
const USE_HEADER = "stratalog.used";
/** Begins the text of a key that is not UTF-8. No decoded text has a lone surrogate. */
const BINARY = "\ud800";

/** A group, and the offsets up to which its states include each input. */
export type StatesWriter = readonly [group: string, inputs: readonly InputPosition[]];

/** The record that stores a state. */
export type StateOutput = ProducerRecord<string, Uint8Array>;

/** One text for each key. Undefined for a record without a key. */
export function keyTextOf(record: ConsumedRecord<unknown, unknown>): string | undefined {
  const text = record.keyText();
  // Different keys that are not UTF-8 can have the same text with replacement characters.
  const bytes = text?.includes("\uFFFD") === true ? bytesInPlace(record, "key") : null;
  if (bytes === null) return text ?? undefined;
  return decodeUtf8Strict(bytes) ?? BINARY + encodeBase64(bytes);
}

/** The key that `keyTextOf` has given this text for. */
export function keyBytesOf(key: string): Uint8Array {
  return key.startsWith(BINARY)
    ? Buffer.from(key.slice(BINARY.length), "base64")
    : Buffer.from(key);
}

/** A state's bytes in the form in which a table keeps them. */
export function storedValueOf(bytes: Uint8Array): string {
  const buffer = Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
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
  const key = typeof given === "string" ? given : BINARY + given?.base64;
  if (bytes === null) return { key, name, state: null, use: undefined };
  return { key, name, state: withDeadline(storedValueOf(bytes), record), use: useIn(record) };
}

function withDeadline(value: string, record: ConsumedRecord): KeptState {
  const times = timesIn(record, DEADLINE_HEADER);
  if (times === undefined) return value;
  const [timeMs, handledMs, durationMs] = times;
  return { value, atMs: timeMs + durationMs, dueMs: handledMs + durationMs, durationMs };
}

function useIn(record: ConsumedRecord): KeyUse | undefined {
  const times = timesIn(record, USE_HEADER);
  return times && { timeMs: times[0], handledMs: times[1], slackMs: times[2] };
}

function timesIn(record: ConsumedRecord, name: string): [number, number, number] | undefined {
  const header = record.header(name);
  return header === undefined ? undefined : (JSON.parse(header) as [number, number, number]);
}

/** The records that store changed states. */
export function stateOutputs(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  changes: readonly StateRecord[],
  writer: StatesWriter,
): readonly StateOutput[] {
  return changes.map((change, index) => {
    const { key, name, state } = change;
    const shown = key.startsWith(BINARY) ? { base64: key.slice(BINARY.length) } : key;
    const headers = timeHeaders(change);
    if (index === changes.length - 1) headers.push(...writerHeaders(writer));
    return {
      topic,
      partition,
      key: JSON.stringify([shown, name]),
      value: state === null ? null : Buffer.from(valueOf(state), "latin1"),
      headers,
    };
  });
}

function timeHeaders({ state, use }: StateRecord): RecordHeader[] {
  if (state === null) return [];
  if (typeof state !== "string") {
    const { atMs, dueMs, durationMs } = state;
    return [
      headerOf(DEADLINE_HEADER, `[${atMs - durationMs},${dueMs - durationMs},${durationMs}]`),
    ];
  }
  if (use === undefined) return [];
  return [headerOf(USE_HEADER, `[${use.timeMs},${use.handledMs},${use.slackMs}]`)];
}

const headerOf = (key: string, text: string): RecordHeader => ({ key, value: Buffer.from(text) });

/** What the last record of a transaction says about its writer. Undefined for any other record. */
export function writerIn(
  record: ConsumedRecord,
): (StatesPosition & { readonly group: string }) | undefined {
  const [writer, offsets] = [record.header(WRITER_HEADER), record.header(OFFSETS_HEADER)];
  if (writer === undefined) return undefined;
  const [group, offsetSum] = JSON.parse(writer) as [string, number];
  const inputs = offsets === undefined ? undefined : (JSON.parse(offsets) as InputPosition[]);
  return { group, offsetSum, inputs };
}

function writerHeaders([group, inputs]: StatesWriter): readonly RecordHeader[] {
  return [
    headerOf(WRITER_HEADER, JSON.stringify([group, sumOf(inputs)])),
    headerOf(OFFSETS_HEADER, JSON.stringify(inputs)),
  ];
}
