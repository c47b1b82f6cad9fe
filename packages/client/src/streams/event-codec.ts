import { CodedError } from "@stratalog/base";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { perRecord, type SerdeContext, serdeFor } from "../core/serdes/per-record.ts";
import type { Serializer } from "../core/serdes/serde.ts";
import { encodeField, pooledUtf8 } from "../produce/field-encoding.ts";
import type { RecordContent } from "../produce/producer-record.ts";
import type { EventRecord, EventSerde } from "./stream-types.ts";

/**
 * The value of a record that a stream gives its producer: it makes the bytes of one event,
 * or promises null for a tombstone that has to wait.
 */
export type EventWriter = (context: SerdeContext) => Uint8Array | Promise<Uint8Array | null>;

/** The serde of a stream's producer, which keeps appends in order while promises are pending. */
export const EVENT_WRITERS = perRecord(
  (context): Serializer<EventWriter | null> => ({ serialize: (write) => write?.(context) ?? null }),
);

/** Events as records that are ready to be sent, and as a reader would get them. */
export interface EncodedEvents<Event> {
  readonly records: readonly RecordContent<Uint8Array, Uint8Array | null>[];
  readonly stored: readonly Event[];
}

/** What to do with the event that a reader would get. */
type ReadBack<Event> = (event: Event) => void;

/**
 * Serializes an event and, with `readBack`, deserializes it again. Fails with SERDE_FAILED if that
 * does not work, because a stored event cannot be removed and would end every later read.
 */
export function eventWriter<Event>(
  given: EventSerde<Event>,
  event: Event,
  readBack: ReadBack<Event> | undefined,
): EventWriter {
  return (context) => {
    const serde = serdeFor(given, context);
    const check = (bytes: Uint8Array | null): Uint8Array | Promise<Uint8Array> => {
      if (bytes === null)
        throw unreadable("the serde has turned it into null, which is a deletion");
      return readBack === undefined ? bytes : checkReadable(serde, bytes, readBack);
    };
    const encoded = encodeField(event, serde, pooledUtf8);
    return encoded instanceof Promise ? encoded.then(check) : check(encoded);
  };
}

/** The events of records without deletions. A serde that answers with promises gets one at a time. */
export async function decodeEvents<Event>(records: readonly EventRecord<Event>[]) {
  const events: Event[] = [];
  for (const { value } of records) {
    events.push((isPromiseLike(value) ? await value : value) as Event);
  }
  return events;
}

function checkReadable<Event>(
  serde: EventSerde<Event>,
  serialized: Uint8Array,
  onEvent: ReadBack<Event>,
): Uint8Array | Promise<Uint8Array> {
  // The serde may use its buffer again, and may decode in place.
  const bytes = Buffer.from(serialized);
  const accept = (event: Event): Uint8Array => {
    onEvent(event);
    return bytes;
  };
  const refuse = (cause: unknown): Uint8Array => {
    // A `deserialize` without a parameter is a placeholder, whose failure says nothing of the bytes.
    if (serde.deserialize.length > 0) {
      const advice =
        "the serde must read what it writes (JSON turns a Date into a string, for example); " +
        "a stream that only writes can set readBack: false";
      throw unreadable(`${String(cause)}; ${advice}`, cause);
    }
    return bytes;
  };
  try {
    const event = serde.deserialize(Buffer.from(bytes));
    if (!isPromiseLike(event)) return accept(event);
    return Promise.resolve(event as PromiseLike<Event>).then(accept, refuse);
  } catch (error) {
    return refuse(error);
  }
}

function unreadable(why: string, cause?: unknown): CodedError {
  const message = `an event could not be read back, so nothing was stored: ${why}`;
  return new CodedError("SERDE_FAILED", message, { cause });
}
