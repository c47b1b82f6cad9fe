import { decodeJson, encodeJson, type JsonDecoding, type Shape, shape } from "./json-shape.ts";

/** The stored forms of a replicated state: its records, and its snapshots. */
export interface StateFormat<State, StateRecord> {
  /** The record with the version of its layout. */
  readonly recordToJson: (record: StateRecord) => unknown;
  /** Throws a ShapeError when the value is not a valid record. */
  readonly recordFromJson: (value: unknown) => StateRecord;
  readonly encodeSnapshot: (state: State) => Uint8Array;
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
  readonly recordsOf: (state: State) => readonly StateRecord[];
}): StateFormat<State, StateRecord> {
  const { version, recordShape, initialState, replay, recordsOf } = definition;
  const versionShape = shape.object({ version: shape.version(version) });
  const snapshotShape = shape.exact({
    version: shape.version(version),
    records: shape.list(recordShape),
  });
  return {
    recordToJson: (record) => ({ version, ...record }),
    recordFromJson(value) {
      versionShape.read(value, "record");
      return recordShape.read(value, "record");
    },
    encodeSnapshot: (state) => encodeJson({ version, records: recordsOf(state) }),
    decodeSnapshot(bytes) {
      const decoded = decodeJson(bytes, snapshotShape);
      if (!decoded.ok) return decoded;
      return { ok: true, value: decoded.value.records.reduce(replay, initialState()) };
    },
  };
}
