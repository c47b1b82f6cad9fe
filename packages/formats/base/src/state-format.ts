import { decodeJson, type JsonDecoding, type Shape, shape } from "./json-shape.ts";
import { encodeUtf8 } from "./text.ts";

/** Characters of a snapshot that one step encodes, which takes about ten milliseconds. */
const STEP_LENGTH = 1024 * 1024;

/** The stored forms of a replicated state: its records, and its snapshots. */
export interface StateFormat<State, StateRecord> {
  /** The record with the version of its layout. */
  readonly recordToJson: (record: StateRecord) => unknown;
  /** Throws a ShapeError when the value is not a valid record. */
  readonly recordFromJson: (value: unknown) => StateRecord;
  readonly encodeSnapshot: (state: State) => Uint8Array;
  /** Returns the same bytes, and yields where the caller may let other work run. */
  readonly encodeSnapshotInSteps?: (state: State) => Generator<void, Uint8Array>;
  readonly decodeSnapshot: (bytes: Uint8Array) => JsonDecoding<State>;
}

/**
 * The formats of a state that is built by replaying records. A snapshot is a list of records that
 * create the same state, so there is no second format, and a loaded state equals a replayed one.
 */
export function stateFormat<State, StateRecord extends object>(definition: {
  /** Version of the records' layout. Readers refuse later versions. */
  readonly version: number;
  readonly recordShape: Shape<StateRecord>;
  readonly initialState: () => State;
  readonly replay: (state: State, record: StateRecord) => State;
  /** The records that create a state from the initial one, in a fixed order. */
  readonly recordsOf: (state: State) => Iterable<StateRecord>;
}): StateFormat<State, StateRecord> {
  const { version, recordShape, initialState, replay, recordsOf } = definition;
  const versionShape = shape.object({ version: shape.version(version) });
  const snapshotShape = shape.exact({
    version: shape.version(version),
    records: shape.list(recordShape),
  });
  function* encodeSnapshotInSteps(state: State): Generator<void, Uint8Array> {
    const parts: Uint8Array[] = [];
    let [text, separator] = [`{"version":${version},"records":[`, ""];
    for (const record of recordsOf(state)) {
      text += separator + JSON.stringify(record);
      separator = ",";
      if (text.length < STEP_LENGTH) continue;
      parts.push(encodeUtf8(text));
      text = "";
      yield;
    }
    return joined([...parts, encodeUtf8(`${text}]}`)]);
  }
  return {
    recordToJson: (record) => ({ version, ...record }),
    recordFromJson(value) {
      versionShape.read(value, "record");
      return recordShape.read(value, "record");
    },
    encodeSnapshotInSteps,
    encodeSnapshot(state) {
      const steps = encodeSnapshotInSteps(state);
      let step = steps.next();
      while (step.done !== true) step = steps.next();
      return step.value;
    },
    decodeSnapshot(bytes) {
      const decoded = decodeJson(bytes, snapshotShape);
      if (!decoded.ok) return decoded;
      return { ok: true, value: decoded.value.records.reduce(replay, initialState()) };
    },
  };
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let position = 0;
  for (const part of parts) {
    bytes.set(part, position);
    position += part.length;
  }
  return bytes;
}
