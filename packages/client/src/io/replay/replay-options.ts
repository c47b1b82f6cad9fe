import type { OptionSetOf } from "../../core/options/option-check.ts";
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
} from "../../core/options/option-kind.ts";
import type { Deserializer } from "../../core/serde.ts";
import { BUFFER_BYTES } from "../fetch/buffer-bytes.ts";
import type { ReplayProgress } from "./replay-progress.ts";

/**
 * A place in partitions: the same offset in each, an offset by partition number (others begin at
 * the earliest record and end at their end), or the first record at or after a time.
 */
export type ReplayPoint =
  | { readonly offset: bigint | number }
  | { readonly offsets: Readonly<Record<number, bigint | number>> }
  | { readonly timestamp: number | Date };

/** Where a replay or a view ends. */
export type ReplayEnd = "end" | "stable" | ReplayPoint;

/** Options of `replay`. */
export interface ReplayOptions<Key = Uint8Array, Value = Uint8Array> {
  /** Name of the topic; UNKNOWN_TOPIC_OR_PARTITION when it does not exist. */
  readonly topic: string;
  /** Partitions to read. Default: all partitions at the start of the replay. */
  readonly partitions?: readonly number[];
  /**
   * Only records with one of these keys; text stands for its UTF-8 bytes. A topic's key index finds
   * them, for up to 1,000 keys. Without one all partitions are read, because a producer may put a
   * key anywhere: set `partitions` to read less.
   */
  readonly keys?: readonly (string | Uint8Array)[];
  /** Where to begin. Default "earliest". */
  readonly from?: "earliest" | ReplayPoint;
  /**
   * Where to end, exclusive. Default "end": where each partition ends when the replay begins.
   * "stable" ends before a partition's oldest open transaction, and so waits for none.
   */
  readonly to?: ReplayEnd;
  /** Whether records of open and aborted transactions are read too. Default false. */
  readonly uncommitted?: boolean;
  /** Ends the replay with ABORTED. */
  readonly signal?: AbortSignal;
  /** Bytes buffered or in flight per broker: 1 KiB to 64 MiB. Default 8 MiB. */
  readonly bufferBytes?: number;
  /** Called with the progress: at the start, about every `progressIntervalMs`, and at the end. */
  readonly onProgress?: (progress: ReplayProgress) => void;
  /** Milliseconds between two calls of `onProgress`. Default 1,000. */
  readonly progressIntervalMs?: number;
  /** How keys are read. Default: as bytes. */
  readonly key?: Deserializer<Key>;
  /** How values are read. Default: as bytes. */
  readonly value?: Deserializer<Value>;
}

const PLACE_FIELDS = ["offset", "offsets", "timestamp"];

/** Where a replay or a fold may end. */
export const REPLAY_END = placeOf(["end", "stable"], PLACE_FIELDS);

/** The rules of the options, with the names that other clients use for them. */
export const REPLAY_OPTIONS: OptionSetOf<ReplayOptions> = {
  owner: "replay",
  code: "INVALID_REQUEST",
  rules: {
    topic: { kind: aText, isRequired: true, otherWords: ["topics"] },
    partitions: { kind: listOf(numberFrom(0), "a list of numbers"), otherWords: ["partition"] },
    keys: { kind: listOf(either(aText, objectWith("bytes")), "a list of texts or bytes") },
    from: {
      kind: placeOf(["earliest"], PLACE_FIELDS),
      otherWords: ["start", "fromBeginning", "fromOffset", "fromTimestamp", "offset", "timestamp"],
    },
    to: { kind: REPLAY_END, otherWords: ["end", "until", "toOffset"] },
    uncommitted: { kind: flag },
    signal: { kind: signal, otherWords: ["abortSignal"] },
    bufferBytes: { kind: BUFFER_BYTES },
    onProgress: { kind: aFunction },
    progressIntervalMs: { kind: numberFrom(0) },
    key: { kind: objectWith("a serde", "deserialize"), otherWords: ["keyDeserializer"] },
    value: { kind: objectWith("a serde", "deserialize"), otherWords: ["valueDeserializer"] },
  },
  harmless: { fromBeginning: true, offset: 0, fromOffset: 0 },
};
