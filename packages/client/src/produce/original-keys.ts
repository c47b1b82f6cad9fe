import { CodedError } from "@stratalog/base";
import { decodeBatch } from "@stratalog/record-batch";
import type { Cluster } from "../connection/cluster.ts";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { KnownIds } from "./core/known-ids.ts";
import type { SentBatch } from "./producer-stream.ts";

/** Originals that lie within this many offsets share a read. */
const READ_RECORDS_MAX = 500;
const READ_TIMEOUT_MS = 5_000;

/**
 * A broker of 0.10.0 reports a record as a duplicate if any key has used its id. This reads the
 * originals from that broker, so that a record of another key fails instead of being lost.
 */
export class OriginalKeys {
  readonly #cluster: Cluster;
  /** The topics that this user may not read. Their duplicates stand as the broker reports them. */
  readonly #unreadable = new Set<string>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The places of the records whose original has another key. Rejects only with a retriable error. */
  async findOthers(sent: SentBatch, known: KnownIds): Promise<readonly number[]> {
    const keys = new Map<number, Uint8Array | undefined>();
    try {
      await this.#read(sent, new Set(known.values()), keys);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.retriable) throw error;
      if (isAccessError(error)) this.#unreadable.add(sent.queue.topic);
    }
    return Array.from(decodeBatch(sent.batch.bytes)).flatMap(({ key }, at) => {
      const offset = known.get(at) ?? -1;
      return keys.has(offset) && !isSameKey(key ?? undefined, keys.get(offset)) ? at : [];
    });
  }

  async #read(
    { queue: { topic, partition }, brokerId }: SentBatch,
    wanted: ReadonlySet<number>,
    keys: Map<number, Uint8Array | undefined>,
  ): Promise<void> {
    if (this.#unreadable.has(topic)) return;
    const broker = this.#cluster.broker(brokerId);
    if (broker === undefined) throw new CodedError("NOT_LEADER", `broker ${brokerId} has left`);
    let left = [...wanted].sort((a, b) => a - b);
    for (let offset; (offset = left[0]) !== undefined;) {
      const limit = offset + READ_RECORDS_MAX;
      const maxRecords = (left.findLast((one) => one < limit) ?? offset) - offset + 1;
      const request = { topic, partition, offset, maxRecords, uncommitted: true };
      const { records, nextOffset } = await broker.call("FetchService", "fetch", request, {
        timeoutMs: READ_TIMEOUT_MS,
      });
      for (const one of records) {
        // A copy, because the key would keep the whole response in memory.
        if (wanted.has(one.offset)) keys.set(one.offset, one.key && Uint8Array.from(one.key));
      }
      left = left.slice(1).filter((one) => one >= nextOffset);
    }
  }
}

function isSameKey(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}
