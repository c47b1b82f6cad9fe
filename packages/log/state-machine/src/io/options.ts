import type { Clock, KeyValueStore, Logger, Random, Timers } from "@stratalog/base";
import type { StateMachineDefinition } from "../core/definition.ts";

/** Limits of one replicated state machine. */
export interface StateMachineLimits {
  /** Pending commands; more are refused with THROTTLED. Default 10,000. */
  readonly submissionsMax: number;
  /** Commands in one entry. Default 1,000. */
  readonly commandsPerEntryMax: number;
  /** Bytes of records after which an entry takes no further command. Default 256 KiB. */
  readonly entryBytesMax: number;
  /** Entries in flight. At this number new commands wait. Default 16. */
  readonly entriesInFlightMax: number;
  /** Entries since the last snapshot after which the next one is due. Default 10,000. */
  readonly snapshotEntries: number;
  /**
   * Payload bytes since the last snapshot after which the next one is due. Twice the size of the
   * last snapshot applies instead when that is more. Default 4 MiB.
   */
  readonly snapshotBytes: number;
  /**
   * Entries below a snapshot that stay in the log, so that a follower slightly behind needs no
   * snapshot. Default 1,000.
   */
  readonly logMarginEntries: number;
}

export const DEFAULT_LIMITS: StateMachineLimits = {
  submissionsMax: 10_000,
  commandsPerEntryMax: 1_000,
  entryBytesMax: 262_144,
  entriesInFlightMax: 16,
  snapshotEntries: 10_000,
  snapshotBytes: 4_194_304,
  logMarginEntries: 1_000,
};

export interface StateMachineOptions<State, Command, StateRecord, Response> {
  readonly definition: StateMachineDefinition<State, Command, StateRecord, Response>;
  /** The store of the snapshots; their keys begin with `keyPrefix`. */
  readonly store: KeyValueStore;
  readonly keyPrefix: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Called when a durable snapshot contains the entries up to `index`: the log may drop them. */
  dropLogPrefix(index: number): void;
  /** Called for a bug or damage after which the state cannot be trusted: the broker must stop. */
  onFatal(error: Error): void;
  readonly limits?: Partial<StateMachineLimits>;
}
