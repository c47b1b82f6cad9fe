import type { ConsumedRecord } from "../../core/consumed-record.ts";
import type { Serde, Serializer } from "../../core/serde.ts";
import type { ProducerOptions } from "../producer/producer-options.ts";
import type { HeadersInput } from "../producer/producer-record.ts";
import type { WaitOptions } from "../producer/producer-requests.ts";
import type { ReplayPoint } from "../replay/replay-options.ts";

type SendingOption = "compression" | "deliveryTimeoutMs" | "maxBufferBytes" | "maxBlockMs";

/** Writes and reads events. Either function may return a promise, which the stream awaits. */
export interface EventSerde<Event> {
  serialize(event: Event): ReturnType<Serializer<Event>["serialize"]>;
  deserialize(bytes: Uint8Array): Event | PromiseLike<Event>;
}

/** Options of `log.stream`. For an asynchronous serde, write `StreamOptions<E, EventSerde<E>>`. */
export interface StreamOptions<Event = unknown, ValueSerde = Serde<Event>> {
  /** Name of the topic. Reads and expected revisions need `index.keys=true` on it. */
  readonly topic: string;
  /** Writes and reads events. Its functions may return promises. Default: JSON. */
  readonly value?: ValueSerde | undefined;
  /**
   * Whether each event is deserialized before it is appended, and refused with SERDE_FAILED if that
   * fails. Turn it off for a serde that can only write. Default true.
   */
  readonly readBack?: boolean | undefined;
  /** How events are sent: `compression`, `deliveryTimeoutMs`, `maxBufferBytes` and `maxBlockMs`. */
  readonly producer?: Pick<ProducerOptions, SendingOption> | undefined;
}

/** The name of an entity. Text stands for its UTF-8 bytes. */
export type StreamKey = string | Uint8Array;

/** The offset of an entity's newest event; "none" before its first, and after it was deleted. */
export type Revision = bigint | "none";

/**
 * A stored event with its offset, time and headers. Its value is null where the entity was deleted,
 * and a promise if the serde is asynchronous.
 */
export type EventRecord<Event> = ConsumedRecord<string, Event>;

/** Options of `read`. */
export interface ReadOptions extends WaitOptions {
  /** Whether the oldest or the newest event comes first. Default "forwards". */
  readonly direction?: "forwards" | "backwards" | undefined;
  /** The first revision to read, inclusive. Default: the oldest, or backwards the newest. */
  readonly from?: bigint | number | undefined;
  /** Most records to read. Default: all. */
  readonly max?: number | undefined;
}

/** What `read` found. */
export interface ReadResult<Event> {
  /**
   * The events in the direction of the read, without those that lie before a deletion. A page can
   * therefore have none although `next` is set.
   */
  readonly events: readonly Event[];
  /** Everything that was read, deletions included. */
  readonly records: readonly EventRecord<Event>[];
  /** The entity's revision, also when `from` or `max` left its newest event out. */
  readonly revision: Revision;
  /** The `from` that reads on; undefined when nothing is left. */
  readonly next: bigint | undefined;
}

/** An entity's newest event; undefined when its revision is "none". */
export interface LastResult<Event> {
  readonly event: Event | undefined;
  readonly record: EventRecord<Event> | undefined;
  readonly revision: Revision;
}

/** What every write to an entity takes. */
interface WriteOptions<Event> extends WaitOptions {
  /**
   * A message id for the call. When the topic's window has it, nothing is stored, and the result
   * has `duplicate: true`. Default: none.
   */
  readonly id?: string | undefined;
  /** Headers for each event, or a function that gives an event's. Default: none. */
  readonly headers?: HeadersInput | ((event: Event) => HeadersInput) | undefined;
}

/** Options of `append`. */
export interface AppendOptions<Event> extends WriteOptions<Event> {
  /**
   * The revision that the entity must have, else WRONG_EXPECTED_REVISION. "some" is any but "none".
   * Default "any".
   */
  readonly expected?: Revision | number | "some" | "any";
  /**
   * A message id for each event, in place of `id`. All must be known or all new, else
   * MESSAGE_ID_CONFLICT. Default: none.
   */
  readonly ids?: readonly string[] | undefined;
}

/** Where an append has left its entity. */
export interface AppendResult {
  /** The `expected` of the next append. */
  readonly revision: Revision;
  /** True when the ids were known. Nothing was stored, and the revision is that of the original. */
  readonly duplicate: boolean;
}

/** An entity's state at a revision. */
export interface Aggregate<State> {
  readonly state: State;
  readonly revision: Revision;
}

/** What a command leads to: some events, or none. */
type Decision<Event> = readonly Event[] | undefined | void;

/** Options of `update`. `Before` is the state that `fold` and `decide` get. */
export interface UpdateOptions<Event, State, Before = State> extends WriteOptions<Event> {
  /**
   * The state of an entity without events. Entities can share it: plain data that `fold` changes in
   * place is restored. Default: undefined.
   */
  readonly initial?: Before;
  /** Returns the state after an event. It gets stored events only, as the serde reads them. */
  readonly fold: (state: Before, event: Event) => State;
  /**
   * Returns the events to append, or none. What it throws ends the call. It runs again after each
   * conflict, so it must have no other effect.
   */
  readonly decide: (state: Before) => Decision<Event> | PromiseLike<Decision<Event>>;
  /** A state that the caller has kept, such as the last result. Default: all events are read. */
  readonly from?: { readonly state: Before; readonly revision: Revision | number } | undefined;
  /** Appends to try before WRONG_EXPECTED_REVISION ends the call. Default 100. */
  readonly attempts?: number | undefined;
}

/** The entity after an update. */
export interface UpdateResult<Event, State> extends Aggregate<State> {
  /** What this call has appended. */
  readonly events: readonly Event[];
  /** True when the call's id was known, so that nothing was decided or stored. */
  readonly duplicate: boolean;
}

/** Options of `follow`. */
export interface FollowOptions extends WaitOptions {
  /** Only these entities; their history comes from the key index. Default: all. */
  readonly keys?: readonly StreamKey[] | undefined;
  /** Only entities whose key begins with this text. Default: all. */
  readonly prefix?: string | undefined;
  /** Where to begin, as for `replay`; "latest" leaves the history out. Default "earliest". */
  readonly from?: "earliest" | "latest" | ReplayPoint | undefined;
}

/** What `follow` yields. "caughtUp" comes once, after all that was stored when it began. */
export type FollowItem<Event> =
  | {
      readonly kind: "event";
      readonly key: string;
      readonly event: Event;
      readonly record: EventRecord<Event>;
    }
  | { readonly kind: "deleted"; readonly key: string; readonly record: EventRecord<Event> }
  | { readonly kind: "caughtUp" };
