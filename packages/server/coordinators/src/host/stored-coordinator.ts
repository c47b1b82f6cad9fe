import type { KeyValueStore } from "@stratalog/base";
import {
  type ReadableLog,
  replayWholeLog,
  StateSnapshotStore,
  type StoredForms,
} from "@stratalog/state-machine";

/** The files of a replica that does not run. `group` is its Raft group. */
export interface StoredCoordinator {
  readonly store: KeyValueStore;
  readonly group: number;
  readonly log: ReadableLog;
}

/** Keys of a replica's snapshot. Numbers of Raft groups are unique, so all kinds share the form. */
export function snapshotPrefix(group: number): string {
  return `coordinator/${group}`;
}

/** Removes the snapshot of a replica that does not run. */
export function forgetSnapshot(store: KeyValueStore, group: number): Promise<void> {
  return new StateSnapshotStore(store, snapshotPrefix(group)).clear();
}

/** The state after all stored entries, committed or not, and the position of the last one. */
export function readStored<State, StateRecord>(
  forms: StoredForms<State, StateRecord>,
  { store, group, log }: StoredCoordinator,
): Promise<{ readonly state: State; readonly index: number; readonly term: number }> {
  return replayWholeLog(forms, new StateSnapshotStore(store, snapshotPrefix(group)), log);
}
