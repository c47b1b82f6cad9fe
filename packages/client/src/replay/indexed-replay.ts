import { partitionOfKey } from "@stratalog/record-batch";
import type { ConsumedRecord, ConsumerSerdes } from "../core/consumed-record.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { PartitionRange } from "./core/replay-plan.ts";
import type { Cluster } from "../connection/cluster.ts";
import { FIRST_PAGE_RECORDS, readKey, streamKey } from "../fetch/read-key.ts";

/** With more keys, one request for each would cost more than reading all records. */
const INDEXED_KEYS_MAX = 1_000;
const PARALLEL_READS = 16;

/** Some records of the wanted keys. No other one lies before `end` in their partition. */
export interface IndexedRecords<Key, Value> {
  readonly range: PartitionRange;
  readonly records: readonly ConsumedRecord<Key, Value>[];
  readonly end: number;
}

/** What to read. */
interface IndexedReading<Key, Value> {
  readonly keys: readonly (string | Uint8Array)[];
  readonly serdes: ConsumerSerdes<Key, Value>;
  readonly bufferBytes: number;
  readonly signal: AbortSignal | undefined;
}

/** Whether a replay of so many keys can use the topic's key index. */
export function canUseIndex(topic: KnownTopic | undefined, keyCount: number): topic is KnownTopic {
  return topic?.keyIndex === "ready" && keyCount <= INDEXED_KEYS_MAX;
}

/** The records of some keys, by the key index: one partition after the other, each in its order. */
export async function* replayByIndex<Key, Value>(
  cluster: Cluster,
  { leaders }: KnownTopic,
  ranges: readonly PartitionRange[],
  reading: IndexedReading<Key, Value>,
): AsyncGenerator<IndexedRecords<Key, Value>, undefined, void> {
  const distinct = new Map(reading.keys.map(streamKey).map((key) => [key.join(), key]));
  for (const range of ranges) {
    const keys = [...distinct.values()].filter((key) => {
      return partitionOfKey(key, leaders.length) === range.partition;
    });
    if (keys.length > 0) yield* mergeKeys(cluster, range, { ...reading, keys });
  }
}

/** Merges the pages of several keys. Each key has at most one page in memory. */
async function* mergeKeys<Key, Value>(
  cluster: Cluster,
  range: PartitionRange,
  reading: IndexedReading<Key, Value> & { readonly keys: readonly Uint8Array[] },
): AsyncGenerator<IndexedRecords<Key, Value>, undefined, void> {
  const { keys, serdes, signal } = reading;
  const maxBytes = Math.ceil(Math.min(reading.bufferBytes / keys.length, 1024 * 1024));
  const cursors = keys.map((key: Uint8Array) => ({ key, offset: range.start }));
  let waiting: ConsumedRecord<Key, Value>[] = [];
  const readOn = async (cursor: (typeof cursors)[number]): Promise<void> => {
    const query = { topic: range.topic, key: cursor.key, maxBytes, serdes, signal };
    const maxRecords = cursor.offset === range.start ? FIRST_PAGE_RECORDS : Infinity;
    const page = await readKey(cluster, { ...query, maxRecords, fromOffset: cursor.offset });
    for (const record of page.records) if (record.position < range.end) waiting.push(record);
    cursor.offset = page.nextOffset ?? range.end;
  };
  for (let end = range.start; end < range.end;) {
    const due = cursors.filter(({ offset }) => offset === end);
    while (due.length > 0) await Promise.all(due.splice(0, PARALLEL_READS).map(readOn));
    end = Math.min(range.end, ...cursors.map(({ offset }) => offset));
    const records = waiting.filter(({ position }) => position < end);
    waiting = waiting.filter(({ position }) => position >= end);
    if (records.length > 0) {
      yield { range, records: records.toSorted((a, b) => a.position - b.position), end };
    }
  }
}
