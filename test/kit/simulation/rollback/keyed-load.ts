import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import type { ChangingCluster } from "../changing-cluster.ts";
import { PARTITIONS } from "../simulated-cluster.ts";

/** A value, or with `null` a tombstone, that was acknowledged with `acks: "all"`. */
export interface Acknowledged {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

/** Writes each key once and deletes some, so that a key's state has one right answer. */
export class KeyedLoad {
  readonly acknowledged: Acknowledged[] = [];
  readonly #cluster: ChangingCluster;

  constructor(cluster: ChangingCluster) {
    this.#cluster = cluster;
  }

  /** The values that no tombstone follows. */
  get live(): readonly Acknowledged[] {
    const last = new Map(this.acknowledged.map((record) => [record.key, record]));
    return [...last.values()].filter(({ value }) => value !== null);
  }

  /** Writes from one to `countMax` new keys to each partition. */
  async put(countMax: number): Promise<void> {
    for (const partition of PARTITIONS) {
      for (let left = 1 + this.#cluster.random.below(countMax); left > 0; left--) {
        const number = this.acknowledged.length;
        await this.#send(partition, `key ${number}`, `<value ${number}>`);
      }
    }
  }

  /** Deletes the oldest key of each partition. A value follows, since a log's last record stays. */
  async deleteOldest(): Promise<void> {
    for (const partition of PARTITIONS) {
      const oldest = this.live.find((record) => record.partition === partition);
      if (oldest !== undefined) await this.#send(partition, oldest.key, null);
    }
    await this.put(1);
  }

  /** The records that the leaders serve, as keys with their values. */
  async served(): Promise<readonly (readonly [string, string | null])[]> {
    const records: (readonly [string, string | null])[] = [];
    for (const partition of PARTITIONS) {
      const request = { maxBytes: 100_000, minBytes: 1, maxWaitMs: 0 };
      for (let offset = 0; offset < (await this.#cluster.leader(partition)).highWatermark;) {
        const read = await this.#cluster.retried(partition, (leader) =>
          leader.fetch({ ...request, offset }),
        );
        for (const { key, value } of read.batches.flatMap((batch) => [...decodeBatch(batch)])) {
          records.push([decodeUtf8(key ?? new Uint8Array()), value && decodeUtf8(value)]);
        }
        if (read.nextOffset === offset) throw new Error(`nothing at offset ${offset}`);
        offset = read.nextOffset;
      }
    }
    return records;
  }

  async #send(partition: number, key: string, value: string | null): Promise<void> {
    const { baseOffset: offset } = await this.#cluster.retried(partition, (leader) => {
      const builder = new BatchBuilder();
      builder.append({
        key: encodeUtf8(key),
        value: value === null ? null : encodeUtf8(value),
        timestampMs: 1,
      });
      return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
    });
    this.acknowledged.push({ partition, offset, key, value });
  }
}
