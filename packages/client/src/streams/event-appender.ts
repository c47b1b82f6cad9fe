import { CodedError, type ErrorCode, present } from "@stratalog/base";
import { withBufferValues } from "../runtime/as-buffer.ts";
import { serdeFor } from "../core/serdes/per-record.ts";
import type { SendResult } from "../core/send-result.ts";
import type { RecordProducer } from "../produce/record-producer.ts";
import { handled } from "../produce/field-encoding.ts";
import { encodeHeaders, type RecordContent } from "../produce/producer-record.ts";
import type { AtomicAppend, WaitOptions } from "../produce/producer-requests.ts";
import { appendOf, expectedOf, IMPOSSIBLE_REVISION } from "./append-request.ts";
import { asErasureMark } from "./erasure-mark.ts";
import { type EventWriter, eventWriter } from "./event-codec.ts";
import type { AppendOptions, EventSerde, Revision } from "./stream-types.ts";

/** The stream that is written to. */
interface AppenderOptions<Event> {
  readonly topic: string;
  readonly serde: EventSerde<Event>;
  readonly readsBack: boolean;
  readonly producer: Pick<RecordProducer<Uint8Array, EventWriter | null>, "appendAtomically">;
}

/** A serialized event with its key, or a tombstone. */
export type EncodedEvent = RecordContent<Uint8Array, Uint8Array | null>;

/** The origin of the expected revisions. In a topic with another, the append is a conflict. */
type ReadIn = Pick<AtomicAppend<never, never>, "origin">;

/** Records of any keys, and the revisions that keys must have before them. */
interface KeysAppend extends ReadIn {
  readonly erases?: boolean;
  readonly records: readonly EncodedEvent[];
  /** At most one for each key, which need not have a record. */
  readonly conditions: readonly {
    readonly key: Uint8Array;
    readonly expected: Revision | number | "some";
  }[];
}

/** The id is new, it is another key's, the topic has no window, or this client cannot have stored it. */
const MEANS_UNKNOWN: readonly ErrorCode[] = [
  "WRONG_EXPECTED_REVISION",
  "MESSAGE_ID_CONFLICT",
  "INVALID_REQUEST",
  "ACCESS_DENIED",
];

/** Turns the writes of a stream, whose options are checked, into atomic appends of its producer. */
export class EventAppender<Event, Input = Event> {
  readonly #options: AppenderOptions<Event>;

  constructor(options: AppenderOptions<Event>) {
    this.#options = options;
  }

  async append(key: Uint8Array, events: readonly Input[], options: AppendOptions<Input>) {
    const { records, condition } = this.#prepare(key, events, options);
    const place = await this.#send({ records, condition, origin: options.expectedOrigin }, options);
    return { revision: place.offset, duplicate: place.duplicate === true, place };
  }

  /**
   * Serializes events without sending them. `stored` has them as a reader gets them. Returns a
   * promise only if the serde does.
   */
  encode(key: Uint8Array, events: readonly Input[], options: AppendOptions<Input>) {
    const { records: unwritten, stored } = this.#prepare(key, events, options);
    const encoded = { records: [] as EncodedEvent[], stored };
    const { records } = encoded;
    const writeRest = (): typeof encoded | Promise<typeof encoded> => {
      while (records.length < unwritten.length) {
        const record = present(unwritten[records.length], "an event");
        const context = {
          topic: this.#options.topic,
          headers: withBufferValues(encodeHeaders(record.headers ?? [])),
        };
        const written = present(record.value, "the writer of an event")(context);
        // The serde may use its buffer again.
        const keep = (bytes: Uint8Array | null) =>
          records.push({ ...record, value: bytes && Buffer.from(bytes) });
        if (written instanceof Promise) return written.then(keep).then(writeRest);
        keep(written);
      }
      return encoded;
    };
    return writeRest();
  }

  /** Deserializes events that are not stored yet. */
  async decode(records: readonly EncodedEvent[]): Promise<readonly Event[]> {
    const { serde, topic } = this.#options;
    const events: Event[] = [];
    for (const { value, headers = [] } of records) {
      const own = serdeFor(serde, { topic, headers: withBufferValues(encodeHeaders(headers)) });
      events.push(await own.deserialize(Buffer.from(value ?? [])));
    }
    return events;
  }

  /** Appends serialized events of one key. Resolves with the place of the last. */
  appendEncoded(
    append: Pick<AtomicAppend<Uint8Array, Uint8Array | null>, "records" | "condition" | "origin">,
    wait: WaitOptions,
  ): Promise<SendResult> {
    const { records, condition, origin } = append;
    return this.#send({ records: records.map(withWriter), condition, origin }, wait);
  }

  /**
   * Stores all records or none, in a topic with one partition. One known message id makes the call
   * a duplicate. Its records without a known id then get the highest offset of those with one.
   */
  async appendToKeys(append: KeysAppend, wait: WaitOptions) {
    const { records: encoded, conditions, origin, erases = false } = append;
    const { topic, producer } = this.#options;
    const keys = conditions.map(({ key, expected }) => {
      return { key: Buffer.from(key), expected: present(expectedOf({ expected }), "a revision") };
    });
    const records = encoded.map(withWriter);
    const places = await producer.appendAtomically(
      { topic, origin, records, condition: { keys }, erases },
      wait,
    );
    return { duplicate: places[0]?.duplicate === true, places };
  }

  #prepare(key: Uint8Array, events: readonly Input[], options: AppendOptions<Input>) {
    if (!Array.isArray(events) || events.length === 0 || events.includes(null)) {
      const advice =
        "pass a list of at least one event, none of them null; use `delete` to delete an entity";
      throw new CodedError("INVALID_REQUEST", `append: ${advice}`);
    }
    if (events.includes(undefined)) {
      throw new CodedError("INVALID_REQUEST", "append: an event is undefined");
    }
    const { serde, readsBack } = this.#options;
    // The serde takes the inputs, and each is replaced by the event that it reads back.
    const given = [...(events as readonly (Input & Event)[])];
    const stored: Event[] = given;
    const append = appendOf(key, given, options, (event, at) => {
      const onEvent = (read: Event): void => void (stored[at] = read);
      return eventWriter(serde, event, readsBack ? onEvent : undefined);
    });
    return { records: append.records, condition: append.condition, stored };
  }

  /** Appends a tombstone. */
  async delete(key: Uint8Array, options: AppendOptions<null>) {
    const append = appendOf(key, [null], options, () => null);
    const place = await this.#send({ ...append, origin: options.expectedOrigin }, options);
    return { duplicate: place.duplicate === true, place };
  }

  /**
   * Appends an erasure mark, unless `allowed` rejects. Later appends wait for it, because the mark
   * would erase one that overtook it.
   */
  async erase(key: Uint8Array, options: AppendOptions<null>, allowed: Promise<unknown>) {
    const value = handled(allowed.then(() => null));
    const { records, condition } = appendOf(key, [null], options, () => () => value);
    const origin = options.expectedOrigin;
    const append = { records: records.map(asErasureMark), condition, origin, erases: true };
    const place = await this.#send(append, options);
    return { duplicate: place.duplicate === true, place };
  }

  /**
   * Where the topic's window has a message id for this key. Brokers look at an append's id before
   * its condition, so an append that can never be stored asks for it, however long the history is.
   */
  async findId(
    key: Uint8Array,
    id: string,
    signal: AbortSignal | undefined,
  ): Promise<SendResult | undefined> {
    const options = { id, expected: IMPOSSIBLE_REVISION, ...(signal && { signal }) };
    const probe = appendOf(key, [null], options, () => () => new Uint8Array());
    try {
      return await this.#send({ ...probe, isProbe: true }, options);
    } catch (error) {
      if (CodedError.is(error) && MEANS_UNKNOWN.includes(error.code)) return undefined;
      throw error;
    }
  }

  /** Resolves with the place of the last record. */
  #send(
    append: Omit<AtomicAppend<Uint8Array, EventWriter | null>, "topic" | "partition">,
    wait: WaitOptions,
  ) {
    const { topic, producer } = this.#options;
    const { records, condition, origin, isProbe = false, erases = false } = append;
    return producer
      .appendAtomically({ topic, records, condition, origin, isProbe, erases }, wait)
      .then((results) => present(results.at(-1), "a result"));
  }
}

function withWriter(record: EncodedEvent): RecordContent<Uint8Array, EventWriter | null> {
  const { value } = record;
  return { ...record, value: value ? () => value : null };
}
