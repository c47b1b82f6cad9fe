export type { StateMachineDefinition } from "./core/definition.ts";
export { type AppliedChange, ReplicatedStateMachine } from "./io/replicated-state-machine.ts";
export { StateSnapshotStore } from "./io/snapshot-store.ts";
export {
  entryPayloadOf,
  type ReadableLog,
  replayWholeLog,
  type StoredForms,
} from "./io/stopped-replica.ts";
export type { StateLog } from "./ports/state-log.ts";
