import { CodedError, unreadable } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import { decodeEntry, encodeEntry } from "../core/command-entry.ts";
import type { StateMachineDefinition } from "../core/definition.ts";
import type { StateSnapshotStore } from "./snapshot-store.ts";

/** The part of a state machine that reads and writes its log. */
export type StoredForms<State, StateRecord> = Omit<
  StateMachineDefinition<State, never, StateRecord, never>,
  "handle"
>;

/** The log of a replica that does not run. */
export interface ReadableLog {
  readonly lastIndex: number;
  fetchFrames(from: number, to: number, maxBytes: number): Promise<readonly Frame[] | "compacted">;
}

const READ_BYTES = 1_048_576;

/**
 * Rebuilds the state of a stopped replica for offline recovery: loads its snapshot and replays all
 * later entries, committed or not. Rejects with STORAGE_DAMAGED or UNSUPPORTED_VERSION.
 */
export async function replayWholeLog<State, StateRecord>(
  definition: StoredForms<State, StateRecord>,
  snapshots: StateSnapshotStore,
  log: ReadableLog,
): Promise<{ readonly state: State; readonly index: number; readonly term: number }> {
  const { name } = definition;
  const stored = await snapshots.load();
  const decoded = stored && definition.decodeSnapshot(stored.data);
  if (decoded?.ok === false) throw unreadable(`the snapshot of ${name}`, decoded);
  let state = decoded?.value ?? definition.initialState();
  let { index, term } = stored ?? { index: 0, term: 0 };
  while (index < log.lastIndex) {
    const frames = await log.fetchFrames(index + 1, log.lastIndex + 1, READ_BYTES);
    if (frames === "compacted") {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `${name}: entry ${index + 1} is in no snapshot or log`,
      );
    }
    for (const frame of frames) {
      ({ index, term } = frame);
      if (frame.kind !== "command") continue;
      const records = decodeEntry(frame.payload, (value) => definition.recordFromJson(value));
      if (!records.ok) throw unreadable(`${name}: entry ${index}`, records);
      for (const record of records.value) state = definition.replay(state, record);
    }
  }
  return { state, index, term };
}

/**
 * The payload of an entry with these records, to append to the log of a replica that does not run.
 */
export function entryPayloadOf<State, StateRecord>(
  definition: StoredForms<State, StateRecord>,
  records: readonly StateRecord[],
): Uint8Array {
  return encodeEntry(records.map((record) => JSON.stringify(definition.recordToJson(record))));
}
