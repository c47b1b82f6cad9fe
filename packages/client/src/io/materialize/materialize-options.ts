import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { signalOptions } from "../../core/options/call-options.ts";
import type { OptionSet, OptionSetOf } from "../../core/options/option-check.ts";
import { aFunction, numberFrom, objectWith, aText } from "../../core/options/option-kind.ts";
import type { Deserializer, Serde } from "../../core/serde.ts";
import {
  REPLAY_END,
  REPLAY_OPTIONS,
  type ReplayOptions,
  type ReplayEnd,
} from "../replay/replay-options.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** Options of `materialize`. */
export interface MaterializeOptions<State, Key = Uint8Array, Value = Uint8Array>
  extends Pick<ReplayOptions<Key, Value>, "topic" | "partitions" | "bufferBytes" | "onProgress"> {
  /**
   * Returns the next state of a record's key. `state` is undefined for a new key; returning
   * undefined removes the key. Called in the order of each partition, never awaited. If it throws,
   * the call rejects and the view stays as it was before the record, except for what the fold has
   * changed in place. A fold that changes states in place must make a new one for each key.
   */
  readonly fold: (
    state: State | undefined,
    record: ConsumedRecord<Key, Value>,
  ) => State | undefined;
  /**
   * The view's key for a record; null skips the record. Default: the record's own key, and
   * INVALID_REQUEST for a record without one.
   */
  readonly keyOf?: (record: ConsumedRecord<Key, Value>) => string | null;
  /** Where the fold ends, exclusive. Default "end": the ends of the partitions as it begins. "stable" waits for no open transaction. */
  readonly to?: ReplayEnd;
  /** Where snapshots are stored. Default: none, so that every view is folded from the beginning. */
  readonly store?: SnapshotStore;
  /** Name of the view in the store. Default: the topic's. */
  readonly name?: string;
  /** Version of the fold: a snapshot of another version is discarded. Default 1. */
  readonly version?: number;
  /** How states are stored. Default: as JSON. */
  readonly state?: Serde<State>;
  /** Records between two snapshots; one more is taken at the end. Default 10,000. */
  readonly snapshotEvery?: number;
  /** How keys are read. Default: as bytes. */
  readonly key?: Deserializer<Key>;
  /** How values are read. Default: as bytes. */
  readonly value?: Deserializer<Value>;
  /** Ends the fold with ABORTED; the view keeps what was folded. */
  readonly signal?: AbortSignal;
}

const { topic, partitions, bufferBytes, onProgress, key, value, signal } = REPLAY_OPTIONS.rules;

/** The rules of the options, with the names that other clients use for them. */
export const MATERIALIZE_OPTIONS: OptionSetOf<MaterializeOptions<unknown>> = {
  owner: "materialize",
  code: "INVALID_CONFIG",
  rules: {
    topic,
    partitions,
    bufferBytes,
    onProgress,
    key,
    value,
    signal,
    fold: { kind: aFunction, isRequired: true, otherWords: ["reduce", "reducer"] },
    keyOf: { kind: aFunction },
    to: { kind: REPLAY_END },
    store: { kind: objectWith("a snapshot store", "load", "save"), otherWords: ["snapshots"] },
    name: { kind: aText },
    version: { kind: numberFrom(0) },
    state: { kind: objectWith("a serde", "serialize", "deserialize") },
    snapshotEvery: { kind: numberFrom(1) },
  },
  hints: {
    initial: "fold gets undefined for a new key, so give its parameter a default",
    from: "a view begins at its snapshot, or else at the earliest record",
  },
};

/** The same with a `store`, where the call writes snapshots. */
export const STORED_VIEW_OPTIONS: OptionSet = { ...MATERIALIZE_OPTIONS, refusesDryRun: true };

/** Options of `MaterializedView.refresh`. */
export interface RefreshOptions {
  /** Where the fold ends, as for `materialize`. Default "end". */
  readonly to?: ReplayEnd;
  /** Ends the fold with ABORTED. Default: the view's signal. */
  readonly signal?: AbortSignal;
}

const WAITING = signalOptions("refresh");

/** The rules of `refresh`, which changes the view and its snapshots. */
export const REFRESH_OPTIONS: OptionSetOf<RefreshOptions> = {
  ...WAITING,
  rules: { ...WAITING.rules, to: REPLAY_OPTIONS.rules.to },
  refusesDryRun: true,
};
