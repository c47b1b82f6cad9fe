import { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { NO_KEY_FILTER, signalOptions } from "../core/options/call-options.ts";
import type { OptionSet, OptionSetOf } from "../core/options/option-check.ts";
import {
  aFunction,
  aText,
  flag,
  numberFrom,
  objectWith,
  oneOf,
} from "../core/options/option-kind.ts";
import type { Deserializer, Serde, Serializer } from "../core/serdes/serde.ts";
import {
  REPLAY_END,
  REPLAY_OPTIONS,
  type ReplayOptions,
  type ReplayEnd,
} from "../replay/replay-options.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** The options of {@link Stratalog.materialize}. */
export interface MaterializeOptions<
  State,
  Key = Uint8Array,
  Value = Uint8Array,
  Null extends null = null,
> extends Pick<ReplayOptions<Key, Value>, "topic" | "partitions" | "bufferBytes" | "onProgress"> {
  /**
   * Returns the next state of a record's key, or undefined to remove the key. `state` is undefined
   * for a new key. It is called in the order of each partition. Only a live view awaits its result.
   * If it throws, the call rejects and the record is not applied, although changes made in place
   * remain. If you modify states in place, create a new object for each key.
   */
  readonly fold: (
    state: State | undefined,
    record: ConsumedRecord<Key, Value, Null>,
  ) => State | undefined;
  /**
   * Returns the view's key for a record, or null to skip the record. Default: the record's own key;
   * a record without one fails with INVALID_REQUEST.
   */
  readonly keyOf?: (record: ConsumedRecord<Key, Value, Null>) => string | null;
  /**
   * With "earliest", a view without a snapshot starts at the oldest remaining record. Default: the
   * same if the topic is compacted or has its own retention, and otherwise offset 0.
   */
  readonly from?: "earliest" | undefined;
  /**
   * Where to stop reading, exclusive. "end" is the current end of each partition. "stable" does not
   * wait for open transactions. Default: "end".
   */
  readonly to?: ReplayEnd;
  /**
   * Makes a live view, which keeps applying new records until you close it. It does not stop at
   * "end" or "stable", which then only say how far the call itself reads. Default: false.
   */
  readonly follow?: boolean;
  /**
   * Where to save snapshots. Without a store, the view is always built from the start of the topic.
   * Default: none.
   */
  readonly store?: SnapshotStore;
  /**
   * The name of the view's snapshot, which a `store` requires. Each view and process needs its own.
   * Default: none.
   */
  readonly name?: string;
  /**
   * A snapshot of another version is discarded. A changed source text of `fold` or `keyOf` is
   * noticed without it, but not a change in a serde or in something that they use. Default: 1.
   */
  readonly version?: number;
  /**
   * Resumes from a snapshot that is from before a restore or may differ for another reason, if the
   * topic no longer has the records to rebuild it. Otherwise such a view fails. Default: false.
   */
  readonly acceptSnapshot?: boolean;
  /** The serde for saving states in snapshots. Default: JSON. */
  readonly state?: Serde<State>;
  /**
   * The number of records between two snapshots. One more snapshot is saved at the end. Default:
   * 10,000.
   */
  readonly snapshotEvery?: number;
  /** The deserializer for keys. Default: keys are bytes. */
  readonly key?: Deserializer<Key>;
  /** The deserializer for values. Default: values are bytes. */
  readonly value?: Deserializer<Value>;
  /**
   * Aborting this signal stops reading with ABORTED. The view keeps the records that it has
   * applied.
   */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a live view, whose `fold` and `state` may be asynchronous. */
export interface LiveViewOptions<
  State,
  Key = Uint8Array,
  Value = Uint8Array,
  Null extends null = null,
> extends Omit<MaterializeOptions<State, Key, Value, Null>, "fold" | "state"> {
  /** Keeps applying new records until you close the view. */
  readonly follow: true;
  /** Returns the next state of a record's key, or undefined to remove it. An error ends the view. */
  readonly fold: (
    state: State | undefined,
    record: ConsumedRecord<Key, Value, Null>,
  ) => State | undefined | PromiseLike<State | undefined>;
  /** The serde for saving states, and for copying them for an asynchronous `fold`. */
  readonly state?: Required<Serializer<State>>;
}

const { topic, partitions, bufferBytes, onProgress, value, signal } = REPLAY_OPTIONS.rules;

/** The rules of the options. */
export const MATERIALIZE_OPTIONS: OptionSetOf<MaterializeOptions<unknown>> = {
  owner: "materialize",
  code: "INVALID_CONFIG",
  rules: {
    topic,
    partitions,
    bufferBytes,
    onProgress,
    key: { kind: REPLAY_OPTIONS.rules.key.kind },
    value,
    signal,
    fold: { kind: aFunction, isRequired: true },
    keyOf: { kind: aFunction },
    from: { kind: oneOf("earliest") },
    to: { kind: REPLAY_END },
    follow: { kind: flag },
    store: { kind: objectWith("a snapshot store", "load", "save") },
    name: { kind: aText },
    version: { kind: numberFrom(0) },
    acceptSnapshot: { kind: flag },
    state: { kind: objectWith("a serde", "serialize", "deserialize") },
    snapshotEvery: { kind: numberFrom(1) },
  },
  mistakes: {
    keys: NO_KEY_FILTER,
    initial: "fold gets undefined for a new key, so give its parameter a default",
  },
};

/** Throws INVALID_CONFIG for options that do not go together. */
export function checkView(
  options: Pick<MaterializeOptions<unknown>, "topic" | "store" | "name" | "follow" | "to">,
): void {
  const { topic, store, name, follow, to } = options;
  if (store !== undefined && name === undefined) {
    const message =
      "materialize: a store needs a name, so that no view resumes from another's snapshot. " +
      `To keep a snapshot that was saved without one, pass name: "${topic}"`;
    throw new CodedError("INVALID_CONFIG", message);
  }
  if (follow === true && typeof to === "object") {
    const message = "materialize: a view with follow has no end, so to cannot be a position";
    throw new CodedError("INVALID_CONFIG", message);
  }
}

/** The options of {@link MaterializedView.refresh}. */
export interface RefreshOptions {
  /** Where to stop reading, as in `materialize`. Default: "end". */
  readonly to?: ReplayEnd;
  /** Aborting this signal stops reading with ABORTED. Default: the view's signal. */
  readonly signal?: AbortSignal | undefined;
}

/** The rules of `waitFor`. */
export const WAIT_FOR_OPTIONS: OptionSet = signalOptions("waitFor");

const WAITING = signalOptions("refresh");

/** The rules of `refresh`, which changes the view and its snapshots. */
export const REFRESH_OPTIONS: OptionSetOf<RefreshOptions> = {
  ...WAITING,
  rules: { ...WAITING.rules, to: { kind: REPLAY_END } },
};
