import { decodeUtf8 } from "@stratalog/base";
import { type ConsumedRecord, type RecordFields, bytesInPlace } from "../core/consumed-record.ts";
import { copyBytes } from "../core/copy-bytes.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { Cluster } from "../connection/cluster.ts";
import { homesOf } from "./replay-ranges.ts";
import { TopicReader } from "./topic-reader.ts";

/** A record that does not keep its batch in memory, and belongs to no serde. */
export interface CopiedRecord extends RecordFields {
  readonly partition: number;
  /** Roughly the memory that it takes. */
  readonly sizeBytes: number;
}

/** Receives the new records of one key. */
export interface TailListener {
  onRecord(record: CopiedRecord): void;
  onFailed(error: unknown): void;
}

const RECORD_OVERHEAD_BYTES = 512;
const tailsByCluster = new WeakMap<Cluster, Map<string, SharedTail>>();

/**
 * Fetches new records once for all of a client's followers of single keys, and waits for none of
 * them. It reads one partition of a topic with a key index, or else the whole topic. It ends when
 * its last listener leaves.
 */
export class SharedTail {
  /** The records before its positions have been handed to the listeners. */
  readonly reader: TopicReader<unknown, unknown>;
  /** By key as text. Keys that are not UTF-8 can collide, so followers compare the bytes. */
  readonly #listeners = new Map<string, Set<TailListener>>();

  private constructor(cluster: Cluster, topic: string, key: Uint8Array) {
    // The key only selects the partitions: a reader filters no new records.
    const options = { topic, keys: [key], from: "latest" } as const;
    this.reader = new TopicReader(cluster, options, { scope: cluster.scope });
    this.#read().catch((error: unknown) => {
      this.reader.scope.close();
      for (const some of this.#listeners.values()) for (const each of some) each.onFailed(error);
    });
  }

  /** The tail that reads a key's records. The caller must `listen` at once. */
  static of(cluster: Cluster, topic: KnownTopic, key: Uint8Array): SharedTail {
    const tails = tailsByCluster.getOrInsert(cluster, new Map());
    const name = [topic.topicId, ...(homesOf(topic, [key]) ?? [])].join();
    return tails.getOrInsertComputed(name, () => {
      const tail = new SharedTail(cluster, topic.name, key);
      tail.reader.scope.onClose(() => tails.delete(name));
      return tail;
    });
  }

  /** Returns a function that removes the listener. */
  listen(key: Uint8Array, listener: TailListener): () => void {
    const text = decodeUtf8(key);
    const listeners = this.#listeners.get(text) ?? new Set();
    this.#listeners.set(text, listeners.add(listener));
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(text);
      if (this.#listeners.size === 0) this.reader.scope.close();
    };
  }

  async #read(): Promise<never> {
    for (;;) {
      const { feed, reader, end } = this.reader.take() ?? (await this.reader.nextLive());
      for (let record; (record = reader.next()) !== undefined;) {
        const key = record.keyText();
        const listeners = key === null ? undefined : this.#listeners.get(key);
        // Each gets a copy of its own, because an application may change the bytes.
        if (listeners) for (const listener of listeners) listener.onRecord(copyOf(record));
      }
      this.reader.pass(feed.partition, end);
    }
  }
}

function copyOf(record: ConsumedRecord<unknown, unknown>): CopiedRecord {
  const parts = [bytesInPlace(record, "key"), bytesInPlace(record, "value")].map(
    (view) => view && copyBytes(view),
  );
  const headers = record.headers.map(({ key, value }) => ({
    key,
    value: value && copyBytes(value),
  }));
  const contents = [...parts, ...headers.flatMap(({ key, value }) => [key, value])];
  return {
    partition: record.partition,
    sizeBytes: contents.reduce((sum, each) => sum + (each?.length ?? 0), RECORD_OVERHEAD_BYTES),
    offset: record.position,
    timestampMs: record.timestamp,
    // The starts are indexes into `parts`.
    keyStart: 0,
    keyLength: parts[0]?.length ?? -1,
    valueStart: 1,
    valueLength: parts[1]?.length ?? -1,
    views: { of: (start) => parts[start] ?? null },
    headers: () => headers,
  };
}
