import { CodedError, type ErrorCode, type Logger, present } from "@stratalog/base";
import type { Producer } from "../producer/producer.ts";
import type { AtomicAppend, WaitOptions } from "../producer/producer-requests.ts";
import { warnOnce } from "../warn-once.ts";
import { appendOf } from "./append-request.ts";
import { type EventWriter, eventWriter } from "./event-codec.ts";
import type { AppendOptions, EventSerde } from "./stream-types.ts";
import type { Appended } from "./updates.ts";

/** The stream that is written to. */
interface AppenderOptions<Event> {
  readonly topic: string;
  readonly serde: EventSerde<Event>;
  readonly readsBack: boolean;
  readonly producer: Pick<Producer<Uint8Array, EventWriter | null>, "appendAtomically">;
  readonly logger: Logger;
}

/** No key has this revision, so an append that expects it is never stored. */
const IMPOSSIBLE_REVISION = Number.MAX_SAFE_INTEGER;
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

  async append(
    key: Uint8Array,
    events: readonly Input[],
    options: AppendOptions<Input>,
  ): Promise<Appended<Event>> {
    if (!Array.isArray(events) || events.length === 0 || events.includes(null)) {
      const advice =
        "pass a list of at least one event, none of them null; use `delete` to delete an entity";
      throw new CodedError("INVALID_REQUEST", `append: ${advice}`);
    }
    if (events.includes(undefined)) {
      throw new CodedError("INVALID_REQUEST", "append: an event is undefined");
    }
    const { serde, readsBack, topic, logger } = this.#options;
    const warn = (text: string): void => warnOnce(logger, { topic }, text);
    // The serde takes the inputs, and each is replaced by the event that it reads back.
    const given = [...(events as readonly (Input & Event)[])];
    const stored: Event[] = given;
    const append = appendOf(key, given, options, (event, at) => {
      const onEvent = (read: Event): void => void (stored[at] = read);
      const readBack = { onEvent, warn, onWriteOnly: () => this.#warnOfWriteOnly() };
      return eventWriter(serde, event, readsBack ? readBack : undefined);
    });
    const { offset, duplicate = false } = await this.#send(append, options);
    return { revision: offset, duplicate, stored };
  }

  /** Appends a tombstone. Resolves with whether its id was known. */
  async delete(key: Uint8Array, options: AppendOptions<null>): Promise<boolean> {
    const append = appendOf(key, [null], options, () => null);
    return (await this.#send(append, options)).duplicate === true;
  }

  /**
   * Whether the topic's window has a message id for this key. Brokers look at an append's id before
   * its condition, so an append that can never be stored asks for it, however long the history is.
   */
  async hasId(key: Uint8Array, id: string, signal: AbortSignal | undefined): Promise<boolean> {
    const options = { id, expected: IMPOSSIBLE_REVISION, ...(signal && { signal }) };
    const probe = appendOf(key, [null], options, () => () => new Uint8Array());
    try {
      return (await this.#send({ ...probe, isProbe: true }, options)).duplicate === true;
    } catch (error) {
      if (CodedError.is(error) && MEANS_UNKNOWN.includes(error.code)) return false;
      throw error;
    }
  }

  /** Resolves with the place of the last record. */
  async #send(
    append: Omit<AtomicAppend<Uint8Array, EventWriter | null>, "topic">,
    wait: WaitOptions,
  ) {
    const { topic, producer } = this.#options;
    const results = await producer.appendAtomically({ topic, ...append }, wait);
    return present(results.at(-1), "a result");
  }

  #warnOfWriteOnly(): void {
    const { topic, logger } = this.#options;
    const text = `the serde of the stream ${topic} cannot read, so its events are appended unchecked: set readBack: false`;
    warnOnce(logger, { topic }, text);
  }
}
