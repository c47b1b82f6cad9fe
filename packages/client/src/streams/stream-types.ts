import type { RecordHeader } from "@stratalog/record-batch";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { ExactTime, PointInTime } from "../core/public-time.ts";
import type { Serde, Serializer } from "../core/serdes/serde.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import type { HeadersInput } from "../produce/producer-record.ts";
import type { WaitOptions } from "../produce/producer-requests.ts";
import type { ReplayPoint } from "../replay/replay-options.ts";

/** The producer options that an event stream accepts. */
type SendingOption = "compression" | "deliveryTimeoutMs" | "maxBufferBytes" | "maxBlockMs";

/** Serializes and deserializes events. Both functions may be asynchronous. */
export interface EventSerde<Event> {
  /** Converts an event to bytes, or to a string that is written as UTF-8. */
  serialize(event: Event): ReturnType<Serializer<Event>["serialize"]>;
  /** Converts bytes to an event. */
  deserialize(bytes: Uint8Array): Event | PromiseLike<Event>;
}

/**
 * The options of {@link Stratalog.stream}. With an asynchronous serde, the type is
 * `StreamOptions<E, EventSerde<E>>`.
 */
export interface StreamOptions<Event = unknown, ValueSerde = Serde<Event>> {
  /** The name of the topic. Reads and expected revisions need a topic with a key index. */
  readonly topic: string;
  /** The serde for events. It may be asynchronous. Default: JSON. */
  readonly value?: ValueSerde | undefined;
  /**
   * Deserializes each event before appending it, and rejects with SERDE_FAILED if that fails. Turn
   * it off if your serde can only write. Default: true.
   */
  readonly readBack?: boolean | undefined;
  /**
   * The options of the producer that sends the events: `compression`, `deliveryTimeoutMs`,
   * `maxBufferBytes` and `maxBlockMs`.
   */
  readonly producer?: Pick<ProducerOptions, SendingOption> | undefined;
}

/** The options of {@link Stratalog.stream} with which the stream computes and caches states. */
export interface StateOptions<Event, State> {
  /** Returns a new state for an entity that has no events. Default: the state is undefined. */
  readonly initial: () => State;
  /**
   * Returns the state after an event. It may change the state in place, and must depend on nothing
   * but its arguments. The call fails if it returns undefined and `initial` does not.
   * Default: none, so each `update` has to bring its own.
   */
  readonly fold: (state: State, event: Event) => State | PromiseLike<State>;
  /**
   * Passes each event's timestamp and headers to `fold`, as a third argument. Each command then
   * takes a read. Default: false.
   */
  readonly withMetadata?: boolean | undefined;
  /**
   * The serde for cached states and snapshots. A state that it would not restore exactly is not
   * cached. Default: JSON.
   */
  readonly state?: Serde<State> | undefined;
  /** Where to store snapshots. Default: states are cached only in memory. */
  readonly snapshots?: SnapshotsOptions | undefined;
  /** The number of an entity's events between two of its snapshots. Default: 200. */
  readonly snapshotEvery?: number | undefined;
  /**
   * Snapshots of another version are ignored, like those of a fold with another source text.
   * Increase it when a serde changes, or something that `initial` or `fold` uses. Default: 1.
   */
  readonly version?: number | undefined;
}

/** {@link StateOptions} with a fold that also gets the time and headers of each event. */
export interface MetadataStateOptions<Event, State>
  extends Omit<StateOptions<Event, State>, "fold"> {
  /** Turns the third argument of `fold` on. */
  readonly withMetadata: true;
  /** Returns the state after an event. It must depend on nothing but its arguments. */
  readonly fold: (
    state: State,
    event: Event,
    metadata: EventMetadata,
  ) => State | PromiseLike<State>;
}

/** What a fold learns about an event in a stream that has `withMetadata`. */
export interface EventMetadata {
  /** The event's time, in milliseconds since 1970. */
  readonly timestamp: number;
  /** The event's headers, in order. A name may occur more than once. */
  readonly headers: readonly RecordHeader[];
  /** Returns the last header with this name as a string, or undefined if there is none. */
  readonly header: (name: string) => string | undefined;
}

/** Where a stream stores its snapshots. */
export interface SnapshotsOptions {
  /** A compacted topic with a key index. It belongs to one event topic and one fold. */
  readonly topic: string;
}

/** The key that identifies an entity. A string is encoded as UTF-8. */
export type StreamKey = string | Uint8Array;

/**
 * An entity's version, which is the offset of its newest event. It is "none" if the entity has no
 * events or was deleted.
 */
export type Revision = bigint | "none";

/**
 * A stored event with its offset, timestamp and headers. Its value is null for a deletion, and a
 * promise if the serde is asynchronous.
 */
export type EventRecord<Event> = ConsumedRecord<string, Event>;

/** Options of `read`. */
export interface ReadOptions extends WaitOptions {
  /** "forwards" returns the oldest event first, and "backwards" the newest. Default: "forwards". */
  readonly direction?: "forwards" | "backwards" | undefined;
  /**
   * The first revision to read, inclusive, such as the `next` of the page before. Default: the
   * oldest, or the newest when reading backwards.
   */
  readonly from?: bigint | number | undefined;
  /** The maximum number of records to read. Default: all. */
  readonly max?: number | undefined;
  /**
   * Ends the read once its values have this many bytes, so that `next` says where to go on. It ends
   * only between stored batches, so a page can be larger by the rest of one. Default: no limit.
   */
  readonly pageBytes?: number | undefined;
}

/** The result of `read`. */
export interface ReadResult<Event> {
  /**
   * The events, in the direction of the read. Events from before a deletion are left out, so a page
   * can be empty although `next` is set.
   */
  readonly events: readonly Event[];
  /** All records that were read, including deletions. */
  readonly records: readonly EventRecord<Event>[];
  /** The entity's current revision, even if `from` or `max` excluded its newest event. */
  readonly revision: Revision;
  /** The `from` for the next page, or undefined if this is the last page. */
  readonly next: bigint | undefined;
  /** The ids of the cluster and the topic that the revision belongs to. A spread does not copy it. */
  readonly origin?: string | undefined;
}

/** The result of `last`. */
export interface LastResult<Event> {
  /** The newest event, or undefined if the revision is "none". */
  readonly event: Event | undefined;
  /** The record of the newest event, or undefined if the revision is "none". */
  readonly record: EventRecord<Event> | undefined;
  /** The entity's current revision. */
  readonly revision: Revision;
}

/** The options that all writes to an entity share. */
interface WriteOptions<Event> extends WaitOptions {
  /**
   * A message id for deduplicating the call. If the key has had it within the deduplication
   * window, nothing is stored and the result has `duplicate: true`. Default: none.
   */
  readonly id?: string | undefined;
  /**
   * The headers for every event, or a function that returns the headers for one event. Default:
   * none.
   */
  readonly headers?: HeadersInput | ((event: Event) => HeadersInput) | undefined;
}

/** Options of `append`. */
export interface AppendOptions<Event> extends WriteOptions<Event> {
  /**
   * The revision that the entity must have. Otherwise the call rejects with
   * WRONG_EXPECTED_REVISION. "none" requires a new entity, "some" an existing one, and "any" skips
   * the check. Default: "any".
   */
  readonly expected?: Revision | number | "some" | "any";
  /**
   * The `origin` of the result that `expected` comes from. If the topic has been restored or created
   * again since, the call rejects with WRONG_EXPECTED_REVISION. Default: it is not checked.
   */
  readonly expectedOrigin?: string | undefined;
  /**
   * One message id for each event, instead of `id`. If only some of them are duplicates, the call
   * rejects with MESSAGE_ID_CONFLICT. Default: none.
   */
  readonly ids?: readonly string[] | undefined;
  /**
   * The time of every event, or a function that returns the time of one event. Use it to import
   * history. Retention by age counts from it. Default: now.
   */
  readonly timestamp?: PointInTime | ((event: Event) => PointInTime) | undefined;
}

/** Options of `delete`. */
export interface DeleteOptions extends Omit<AppendOptions<null>, "ids"> {
  /**
   * Also removes the entity's events and snapshots from all disks and the archive, within the
   * topic's `erasure.withinMs`. It needs the permission to manage the topic. Without `expected`, it
   * rejects with WRONG_EXPECTED_REVISION if the key has no record at all. Default: false.
   */
  readonly erase?: boolean | undefined;
}

/**
 * Where a write to a stream ended. Every result of the SDK has these properties, also as JSON, but
 * a spread does not copy them. They are optional so that a test's mock can leave them out.
 */
export interface WritePlace {
  /** The name of the topic. */
  readonly topic?: string;
  /** The entity's partition. */
  readonly partition?: number;
  /** The offset of the last record. For a duplicate, it is that of the original. */
  readonly offset?: bigint;
  /** The ids of the cluster and the topic that the offset and the revision belong to. */
  readonly origin?: string | undefined;
}

/** The result of `append`. */
export interface AppendResult extends WritePlace {
  /** The entity's new revision. Pass it as `expected` in the next append. */
  readonly revision: Revision;
  /**
   * True if the message ids were duplicates. Nothing was stored, and `revision` is that of the
   * original append.
   */
  readonly duplicate: boolean;
}

/** The result of `delete`. */
export interface DeleteResult extends AppendResult {
  /** With `erase`: where the erasure marks are, which `describeErasure` checks. */
  readonly marks?: readonly WritePlace[];
}

/** An entity's state at a revision. */
export interface Aggregate<State> {
  /** The state after all events up to `revision`. */
  readonly state: State;
  /** The revision that the state corresponds to. */
  readonly revision: Revision;
}

/** Options of `load`. */
export interface LoadOptions extends WaitOptions {
  /** The last revision to include, for a state of the past. Default: the current revision. */
  readonly to?: Revision | number | undefined;
}

/** Options of `load` in which `to` may also be a time. */
export interface DatedLoadOptions extends WaitOptions {
  /**
   * For a state of the past: the last revision to include, or a time, which stops before the first
   * event with a later timestamp. A number is a revision. Default: the current revision.
   */
  readonly to?: Revision | number | ExactTime | undefined;
}

/** The result of `load`. The state is your own copy. */
export interface LoadResult<State> extends Aggregate<State> {
  /** The number of events in the state. */
  readonly count: number;
  /** The ids of the cluster and the topic that the revision belongs to. A spread does not copy it. */
  readonly origin?: string | undefined;
}

/** What `decide` returns: the events to append, or nothing. */
type Decision<Event> = readonly Event[] | undefined | void;

/** The options of `update` on a stream that has a fold. */
export interface CommandOptions<Input, State> extends WriteOptions<Input> {
  /**
   * Returns the events to append, or nothing. If it throws, the call rejects with that error. It
   * runs again after each conflict, so it must not have side effects.
   */
  readonly decide: (state: State) => Decision<Input> | PromiseLike<Decision<Input>>;
  /**
   * The revision that the entity must have, as in `append`. Otherwise the call rejects with
   * WRONG_EXPECTED_REVISION instead of deciding again. Default: "any".
   */
  readonly expected?: Revision | number | "some" | "any";
  /** How many appends to try before the call rejects with WRONG_EXPECTED_REVISION. Default: 100. */
  readonly attempts?: number | undefined;
}

/**
 * The options of an `update` that brings its own fold, and uses no cache. `Before` is the type of
 * the state that `fold` and `decide` receive.
 */
export interface UpdateOptions<Event, State, Before = State, Input = Event>
  extends CommandOptions<Input, Before> {
  /**
   * The state of an entity that has no events. You can share one plain object between entities,
   * because it is restored if `fold` modifies it. Default: undefined.
   */
  readonly initial?: Before;
  /**
   * Returns the state after an event, which it receives as the serde deserializes it. If the
   * state is plain data, new events are folded before they are stored, so it must not have side
   * effects. Default: the stream's fold.
   */
  readonly fold: (state: Before, event: Event) => State;
  /**
   * A cached state to start from, such as the result of the previous update. A result from before
   * a restore, or from another topic, is ignored. Default: all events are read.
   */
  readonly from?:
    | { readonly state: Before; readonly revision: Revision | number; readonly origin?: unknown }
    | undefined;
}

/**
 * The result of `update`: the entity's new state and revision. If it stored nothing, `offset` is
 * that of the entity's newest record, or -1 if there is none.
 */
export interface UpdateResult<Event, State> extends Aggregate<State>, WritePlace {
  /** The events that this call appended, as `decide` returned them. */
  readonly events: readonly Event[];
  /** True if the call's `id` was a duplicate, so that nothing was decided or stored. */
  readonly duplicate: boolean;
}

/** Options of `follow`. */
export interface FollowOptions extends WaitOptions {
  /** Follows only these entities. Their history is read through the key index. Default: all. */
  readonly keys?: readonly StreamKey[];
  /** Follows only the entities whose key starts with this prefix. Default: all. */
  readonly prefix?: string;
  /** Where to start, as in `replay`. "latest" skips the history. Default: "earliest". */
  readonly from?: "earliest" | "latest" | ReplayPoint | undefined;
  /** How many bytes may be buffered for each broker, as in `replay`. Default: 8 MiB. */
  readonly bufferBytes?: number | undefined;
}

/**
 * An item that `follow` yields. "caughtUp" comes once, after all events that were stored when
 * `follow` started.
 */
export type FollowItem<Event> =
  | {
      readonly kind: "event";
      readonly key: string;
      readonly event: Event;
      readonly record: EventRecord<Event>;
    }
  | { readonly kind: "deleted"; readonly key: string; readonly record: EventRecord<Event> }
  | {
      readonly kind: "caughtUp";
      /** The offset of the next record, by partition number. Only a test's mock can lack it. */
      readonly offsets?: Readonly<Record<number, bigint>>;
    };

/** What `follow` returns: its items, and the position after the last one that you received. */
export interface Following<Event> extends AsyncGenerator<FollowItem<Event>, void, void> {
  /** Pass it as `from: { cursor }` to continue with the next event. See {@link Replay.cursor}. */
  readonly cursor: string | undefined;
  /** Fixes the start without waiting for an item, and returns the cursor. See {@link Replay.start}. */
  start(): Promise<string>;
}
