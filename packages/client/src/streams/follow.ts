import { encodeUtf8 } from "@stratalog/base";
import { bytesInPlace } from "../core/consumed-record.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { KeyFilter } from "../replay/core/key-filter.ts";
import { publicResult } from "../core/public-result.ts";
import type { Deserializer } from "../core/serdes/serde.ts";
import type { CursorOffsets } from "../replay/core/topic-cursor.ts";
import type { Cluster } from "../connection/cluster.ts";
import { KeyFollower } from "../replay/key-follower.ts";
import { TopicReader } from "../replay/topic-reader.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { interruptible } from "../runtime/interruptible.ts";
import type { Scope } from "../runtime/scope.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { streamKey } from "../fetch/read-key.ts";
import type { EventRecord, Following, FollowItem, FollowOptions } from "./stream-types.ts";

/** The stream that is followed. */
interface Source<Event> {
  readonly topic: string;
  readonly serdes: { readonly key: Deserializer<string>; readonly value: Deserializer<Event> };
  readonly parent: Scope;
}

/** The caller's loop. */
interface Loop<Event> {
  readonly accepts: (record: EventRecord<Event>) => boolean;
  /** Aborts when the caller leaves the loop. */
  readonly left: AbortSignal;
}

/** The stored events, the word that they are over, and then the new events. */
export function follow<Event>(
  cluster: Cluster,
  { topic, serdes, parent }: Source<Event>,
  options: FollowOptions,
): Following<Event> {
  const { keys, from = "earliest", bufferBytes = BUFFER_BYTES_DEFAULT, signal } = options;
  const reading = { topic, ...serdes, ...(keys && { keys }), from, bufferBytes, signal };
  const reader = new TopicReader(cluster, reading, { scope: parent });
  const [key] = keys?.length === 1 ? keys.map(streamKey) : [];
  const shared = key && new KeyFollower(cluster, reading, key, reader);
  const cursor = (): string | undefined => {
    shared?.updatePositions();
    return reader.cursor;
  };
  const items = interruptible((left) => {
    onAbort(left, () => reader.scope.close());
    return itemsOf(reader, shared ?? reader, { accepts: filterOf(options), left });
  });
  return Object.defineProperties(items, {
    cursor: { get: cursor },
    start: { value: () => reader.start() },
  }) as Following<Event>;
}

async function* itemsOf<Event>(
  reader: TopicReader<string, Event>,
  live: Pick<KeyFollower<string, Event>, "nextLive">,
  { accepts, left }: Loop<Event>,
): AsyncGenerator<FollowItem<Event>, void, void> {
  const { scope } = reader;
  try {
    for (let isLive = false; ;) {
      // A follower of one key gets its new records from a shared fetch, and not from its reader.
      const fetched = isLive && live !== reader ? undefined : reader.take();
      const batch = fetched ?? (await (isLive ? live.nextLive() : reader.nextStored()));
      if (batch === undefined) {
        isLive = true;
        yield caughtUpAt(reader.positions);
        continue;
      }
      for (let record; (record = batch.reader.next()) !== undefined;) {
        if (scope.isClosed) reader.check();
        if (!accepts(record)) continue;
        const decoded = itemOf(record);
        const item = decoded instanceof Promise ? await scope.race(decoded) : decoded;
        // The cursor stays before an event that could not be decoded.
        reader.pass(record.partition, record.position + 1);
        yield item;
      }
    }
  } catch (error) {
    reader.endLoop(error, { isEndless: true, wasLeft: left.aborted });
  } finally {
    scope.close();
  }
}

function caughtUpAt(positions: CursorOffsets): FollowItem<never> {
  const entries = positions.map((at, partition) => [partition, BigInt(at ?? 0)] as const);
  const item = { kind: "caughtUp", offsets: publicResult(Object.fromEntries(entries)) } as const;
  // Hidden, so that the item equals `{ kind: "caughtUp" }`.
  return Object.defineProperty(item, "offsets", { enumerable: false });
}

function itemOf<Event>(record: EventRecord<Event>): FollowItem<Event> | Promise<FollowItem<Event>> {
  const key = record.keyText() ?? "";
  if (bytesInPlace(record, "value") === null) return { kind: "deleted", key, record };
  const withEvent = (event: unknown): FollowItem<Event> => {
    return { kind: "event", key, event: event as Event, record };
  };
  const { value } = record;
  return isPromiseLike(value) ? Promise.resolve(value).then(withEvent) : withEvent(value);
}

/** A record without a key belongs to no entity. */
function filterOf({ keys, prefix = "" }: FollowOptions): (record: EventRecord<unknown>) => boolean {
  const filter = keys && new KeyFilter(keys);
  const start = encodeUtf8(prefix);
  return (record) => {
    const key = bytesInPlace(record, "key");
    return (
      key !== null &&
      start.every((byte, at) => key[at] === byte) &&
      filter?.accepts(record) !== false
    );
  };
}
