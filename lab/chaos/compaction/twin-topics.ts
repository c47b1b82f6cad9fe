import { deepStrictEqual } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { encodeUtf8, type Random } from "@stratalog/base";
import {
  type MaterializedView,
  partitionOfKey,
  type Producer,
  type SnapshotStore,
  type Stratalog,
} from "@stratalog/client";
import type { Change } from "./changes.ts";

export const COMPACTED = "compacted";
export const FULL = "full";
export const PARTITIONS = 3;

/** Compaction runs all the time, and tombstones expire within a run. */
const COMPACTION = {
  "cleanup.policy": "compact",
  "segment.bytes": "32768",
  "max.compaction.lag.ms": "500",
  "min.cleanable.dirty.ratio": "0.01",
  "delete.retention.ms": "2000",
};
const BURST_MAX = 200;
const PAUSE_MS = 40;

/** A compacted topic and a full one with the same records, and a copy of those in memory. */
export class TwinTopics {
  checkedViewCount = 0;
  readonly #client: Stratalog;
  readonly #producers: readonly Producer[];
  /** By partition and offset. */
  readonly #written: Change[][] = Array.from({ length: PARTITIONS }, () => []);

  constructor(client: Stratalog) {
    this.#client = client;
    const codecs = ["none", "gzip", "zstd"] as const;
    this.#producers = codecs.map((compression) => client.producer({ compression }));
  }

  async create(): Promise<void> {
    const shape = { partitions: PARTITIONS, replicationFactor: 3 };
    await this.#client.admin().createTopic({ name: COMPACTED, config: COMPACTION, ...shape });
    await this.#client.admin().createTopic({ name: FULL, ...shape });
  }

  /** Writes in bursts of random size and codec. */
  async write(changes: readonly Change[], random: Random): Promise<void> {
    for (let start = 0; start < changes.length; await delay(PAUSE_MS)) {
      const records = changes.slice(start, start + 1 + random.below(BURST_MAX));
      start += records.length;
      for (const change of records) {
        this.#written[partitionOfKey(encodeUtf8(change.key), PARTITIONS)]?.push(change);
      }
      const producer = this.#producers[random.below(this.#producers.length)] as Producer;
      await Promise.all([COMPACTED, FULL].map((topic) => producer.sendBatch({ topic, records })));
    }
  }

  /** A new view of the last value of each key, checked. */
  async view(topic: string, store?: SnapshotStore): Promise<MaterializedView<string>> {
    const view = await this.#client.materialize<string>({
      topic,
      fold: (_state, record) => record.text() ?? undefined,
      // A small buffer keeps the reader in old segments while they are replaced.
      bufferBytes: 16_384,
      ...(store !== undefined && { store, name: topic }),
    });
    this.check(view);
    return view;
  }

  /** A view must be the fold of all records below its offsets, also while more are written. */
  check(view: MaterializedView<string>): void {
    const expected = new Map<string, string>();
    for (const [partition, changes] of this.#written.entries()) {
      for (const { key, value } of changes.slice(0, Number(view.offsets[partition]))) {
        if (value === null) expected.delete(key);
        else expected.set(key, value);
      }
    }
    deepStrictEqual(new Map(view), expected);
    this.checkedViewCount++;
  }

  /** Counts the records of the compacted topic. Each must be at the offset that it was given. */
  async countLeft(): Promise<number> {
    let count = 0;
    for await (const record of this.#client.replay({ topic: COMPACTED })) {
      const written = this.#written[record.partition]?.[record.position];
      deepStrictEqual({ key: record.keyText(), value: record.text() }, written);
      count++;
    }
    return count;
  }
}
