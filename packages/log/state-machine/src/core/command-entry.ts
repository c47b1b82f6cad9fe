import { decodeJson, encodeUtf8, type JsonDecoding, type Shape, shape } from "@stratalog/base";

/**
 * One Raft entry of a state machine: the records of a batch of commands, which commit together.
 *
 *   {"version":1,"records":[…]}      UTF-8 JSON; each record contains its type and version
 */
const ENTRY_VERSION = 1;

/** Encodes records, given as JSON texts, into an entry. */
export function encodeEntry(records: readonly string[]): Uint8Array {
  return encodeUtf8(`{"version":${ENTRY_VERSION},"records":[${records.join(",")}]}`);
}

/** The records of an entry, or why it cannot be read. */
export function decodeEntry<StateRecord>(
  payload: Uint8Array,
  recordFromJson: (value: unknown) => StateRecord,
): JsonDecoding<readonly StateRecord[]> {
  const record: Shape<StateRecord> = { read: (value) => recordFromJson(value) };
  const entry = shape.exact({
    version: shape.version(ENTRY_VERSION),
    records: shape.list(record),
  });
  const decoded = decodeJson(payload, entry);
  return decoded.ok ? { ok: true, value: decoded.value.records } : decoded;
}
