import { CodedError, encodeUtf8 } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { isPromiseLike } from "../../core/json-form.ts";
import { KeyFilter } from "../../core/key-filter.ts";
import type { ReplayPartition } from "../../core/replay-plan.ts";
import type { Deserializer } from "../../core/serde.ts";
import { onAbort } from "../abort-watch.ts";
import type { Cluster } from "../cluster.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { Replay } from "../replay/replay.ts";
import { rangesOf, resolveBounds } from "../replay/replay-ranges.ts";
import { Scope } from "../scope.ts";
import { streamKey } from "./read-key.ts";
import type { EventRecord, FollowItem, FollowOptions } from "./stream-types.ts";

/** How often an idle follower looks whether its topic has more partitions, or is gone. */
const TOPIC_CHECK_MS = 5_000;

/** The stream that is followed. */
interface Source<Event> {
  readonly topic: string;
  readonly serdes: { readonly key: Deserializer<string>; readonly value: Deserializer<Event> };
  readonly parent: Scope;
}

/** A replay up to the present ends, the word that it has caught up, then a read from those ends. */
export async function* follow<Event>(
  cluster: Cluster,
  source: Source<Event>,
  options: FollowOptions,
): AsyncGenerator<FollowItem<Event>, void, void> {
  const { topic, serdes, parent } = source;
  const { keys, from = "earliest", signal } = options;
  const scope = new Scope("stream", cluster.environment.timers, parent);
  const stopListening = signal && onAbort(signal, () => scope.close());
  if (signal?.aborted === true) scope.close();
  const accepts = filterOf(options);
  // An async generator awaits what it yields.
  const itemOf = (record: EventRecord<Event>): FollowItem<Event> | Promise<FollowItem<Event>> => {
    const key = record.keyText() ?? "";
    if (record.valueBytes === null) return { kind: "deleted", key, record };
    const withEvent = (event: unknown): FollowItem<Event> => {
      return { kind: "event", key, event: event as Event, record };
    };
    const { value } = record;
    if (!isPromiseLike(value)) return withEvent(value);
    return scope.race(Promise.resolve(value)).then(withEvent);
  };
  try {
    const isLatest = from === "latest";
    const wanted = { topic, ...(keys && { keys }), ...(isLatest ? {} : { from }) };
    const all = await resolveBounds(cluster, wanted, scope.signal);
    const bounds = isLatest ? all.map((one) => ({ ...one, wantedStart: one.latest })) : all;
    const history = { topic, ...serdes, ...(keys && { keys }), signal: scope.signal };
    for await (const batch of new Replay(cluster, history, bounds).batches()) {
      for (const record of batch) if (!scope.isClosed && accepts(record)) yield itemOf(record);
    }
    yield { kind: "caughtUp" };
    for await (const records of tail(cluster, { ...source, scope, keys }, bounds)) {
      for (const record of records) if (!scope.isClosed && accepts(record)) yield itemOf(record);
    }
  } catch (error) {
    if (!scope.isClosed) throw error;
  } finally {
    stopListening?.();
    scope.close();
  }
}

/** The records after the bounds, batch by batch, until the scope closes. */
async function* tail<Event>(
  cluster: Cluster,
  { topic, serdes, scope, keys }: Source<Event> & { scope: Scope; keys: FollowOptions["keys"] },
  bounds: readonly ReplayPartition[],
): AsyncGenerator<readonly EventRecord<Event>[], void, void> {
  const queue: BatchQueue<string, Event> = new BatchQueue({
    cluster,
    scope,
    bufferBytes: BUFFER_BYTES_DEFAULT,
    serdes,
    isUncommitted: false,
    yieldsHoles: false,
    endOf: () => Infinity,
    onData: () => {},
    onOutOfRange: (_feed, error) => queue.fail(error),
  });
  const { topicId, keyIndex } = await cluster.topic(topic, scope.signal);
  // Only an index promises that keys are where the SDK would put them.
  const homes =
    keyIndex === "ready" && keys?.map((key) => partitionOfKey(streamKey(key), bounds.length));
  for (const { partition, end } of rangesOf(bounds)) {
    if (!homes || homes.includes(partition)) queue.fetcher.add(topic, partition, end);
  }
  for (let partitionCount = bounds.length; ; ) {
    const known = await cluster.topic(topic, scope.signal);
    if (known.topicId !== topicId) throw recreated(topic);
    while (partitionCount < known.leaders.length) queue.fetcher.add(topic, partitionCount++, 0);
    cluster.refreshIfOld(known, cluster.environment.clock.monotonicMs());
    const changed = queue.changed();
    const batch = await queue.take();
    if (batch === undefined) {
      await scope.waitFor(changed, TOPIC_CHECK_MS);
      continue;
    }
    const records: EventRecord<Event>[] = [];
    for (let record; (record = batch.reader.next()) !== undefined; ) records.push(record);
    yield records;
    batch.release();
  }
}

/** A record without a key belongs to no entity. */
function filterOf({ keys, prefix = "" }: FollowOptions): (record: EventRecord<unknown>) => boolean {
  const filter = keys && new KeyFilter(keys);
  const start = encodeUtf8(prefix);
  return (record) => {
    const key = record.keyBytes;
    return (
      key !== null &&
      start.every((byte, at) => key[at] === byte) &&
      filter?.accepts(record) !== false
    );
  };
}

function recreated(topic: string): CodedError {
  const message = `topic ${topic} was deleted and created again while it was followed`;
  return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic } });
}
