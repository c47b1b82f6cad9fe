import type { OptionSetOf } from "../core/options/option-check.ts";
import {
  aFunction,
  either,
  flag,
  listOf,
  numberFrom,
  objectWith,
  placeOf,
  signal,
  aText,
} from "../core/options/option-kind.ts";
import type { PointInTime } from "../core/public-time.ts";
import type { Deserializer } from "../core/serdes/serde.ts";
import { BUFFER_BYTES } from "../fetch/buffer-bytes.ts";
import { READ_ORDER } from "../fetch/time-order.ts";
import type { ReplayProgress } from "./replay-progress.ts";

/**
 * A position in a topic. `offset` is the same offset in every partition. `offsets` maps partition
 * numbers to offsets, and partitions that it leaves out are read from their start or to their end.
 * `cursor` comes from {@link Replay.cursor}.
 *
 * In a replay without `follow`, a `timestamp` selects records by their own timestamps, in whatever
 * order they were stored. Elsewhere it stands for the first record at or after that time.
 */
export type ReplayPoint =
  | { readonly offset: bigint | number }
  | { readonly offsets: Readonly<Record<number, bigint | number>> }
  | { readonly timestamp: PointInTime }
  | { readonly cursor: string };

/** The cursor that a position consists of, if any. Each other field of a position overrides it. */
export function cursorIn(point: string | ReplayPoint | undefined): string | undefined {
  if (typeof point !== "object") return undefined;
  return "offset" in point || "offsets" in point || "timestamp" in point ? undefined : point.cursor;
}

/**
 * Where a replay or a view stops: at the current end, before the oldest open transaction
 * ("stable"), or at a given position.
 */
export type ReplayEnd = "end" | "stable" | ReplayPoint;

/** The options of {@link Stratalog.replay}. */
export interface ReplayOptions<Key = Uint8Array, Value = Uint8Array> {
  /** The name of the topic. If it does not exist, reading fails with UNKNOWN_TOPIC_OR_PARTITION. */
  readonly topic: string;
  /** The partitions to read. Default: all, and with `follow` also those that are added later. */
  readonly partitions?: readonly number[];
  /**
   * Returns only records with one of these keys. Strings are compared as UTF-8. If the topic has a
   * key index, up to 1,000 keys are looked up directly. Otherwise every partition is scanned,
   * unless you also set `partitions`.
   */
  readonly keys?: readonly (string | Uint8Array)[];
  /**
   * Where to start, inclusive. "latest" skips the existing records. A time fails with
   * OFFSET_OUT_OF_RANGE if records of the range may have been deleted. Default: "earliest".
   */
  readonly from?: "earliest" | "latest" | ReplayPoint;
  /**
   * Where to stop, exclusive. "end" is the end of each partition when the replay starts. "stable"
   * stops before a partition's oldest open transaction instead of waiting for it. Default: "end".
   */
  readonly to?: ReplayEnd;
  /** Keeps waiting for new records instead of ending. Leave `to` out with it. Default: false. */
  readonly follow?: boolean;
  /**
   * "time" merges the partitions: a write that was acknowledged in an earlier millisecond than
   * another began comes first. It uses no key index. "partition" is an order only within each.
   * Default: "time" if the topic has got partitions while it had records, else "partition".
   */
  readonly orderBy?: "partition" | "time" | undefined;
  /** Also reads the records of open and aborted transactions. Default: false. */
  readonly uncommitted?: boolean;
  /** Aborting this signal ends the replay with ABORTED, and releases its streams at once. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How many bytes may be buffered or in flight for each broker, from 1 KiB to 64 MiB. Default: 8
   * MiB.
   */
  readonly bufferBytes?: number;
  /** Called with the progress at the start, at regular intervals, and at the end. */
  readonly onProgress?: (progress: ReplayProgress) => void;
  /** The time between two calls of `onProgress`, in milliseconds. Default: 1,000. */
  readonly progressIntervalMs?: number;
  /** The deserializer for keys. Default: keys are bytes. */
  readonly key?: Deserializer<Key>;
  /** The deserializer for values. Default: values are bytes. */
  readonly value?: Deserializer<Value>;
}

const PLACE_FIELDS = ["offset", "offsets", "timestamp", "cursor"];

/** Where a reader may start. */
export const REPLAY_START = placeOf(["earliest", "latest"], PLACE_FIELDS);

/** Where a replay or a fold may end. */
export const REPLAY_END = placeOf(["end", "stable"], PLACE_FIELDS);

/** The rules of the options. */
export const REPLAY_OPTIONS: OptionSetOf<ReplayOptions> = {
  owner: "replay",
  code: "INVALID_REQUEST",
  rules: {
    topic: { kind: aText, isRequired: true },
    partitions: { kind: listOf(numberFrom(0), "a list of numbers"), restricts: true },
    keys: {
      kind: listOf(either(aText, objectWith("bytes")), "a list of strings or bytes"),
      restricts: true,
    },
    from: { kind: REPLAY_START },
    to: { kind: REPLAY_END },
    follow: { kind: flag },
    orderBy: { kind: READ_ORDER },
    uncommitted: { kind: flag },
    signal: { kind: signal },
    bufferBytes: { kind: BUFFER_BYTES },
    onProgress: { kind: aFunction },
    progressIntervalMs: { kind: numberFrom(0) },
    key: {
      kind: objectWith("a serde", "deserialize"),
      adviceFor: (wrong) =>
        typeof wrong === "string" ? 'to select a key, write "keys"' : undefined,
    },
    value: { kind: objectWith("a serde", "deserialize") },
  },
  mistakes: {
    direction: "a replay reads forwards; stream.read can read one key backwards",
    filter: 'select with "keys", or skip records in your loop',
    prefix: 'select with "keys", or use stream.follow({ prefix })',
  },
};
