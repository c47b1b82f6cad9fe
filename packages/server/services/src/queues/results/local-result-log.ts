import { mapConcurrently } from "@stratalog/base";
import type { PartitionKeys } from "@stratalog/key-index";
import type { PartitionService } from "@stratalog/partition";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import type {
  ResultEntry,
  ResultLog,
  ResultPage,
  ResultPlace,
  ResultQuery,
} from "../../ports/result-log.ts";
import { outranks, resultBytes, resultEntryOf, resultKey, resultRecord } from "./result-record.ts";

/** A whole batch is read for each result, so batches stay small. */
const BATCH_BYTES = 32 * 1024;
const PAGE_BYTES = 2 * 1024 * 1024;
const APPEND_TIMEOUT_MS = 3_000;
const PARALLEL_READS = 32;

type Found = ResultEntry & ResultPlace;

/** A queue's results, in a replica on this broker. */
export class LocalResultLog implements ResultLog {
  readonly #replica: PartitionService;
  readonly #keys: PartitionKeys;

  constructor(replica: PartitionService, keys: PartitionKeys) {
    this.#replica = replica;
    this.#keys = keys;
  }

  async append(entries: readonly ResultEntry[]): Promise<void> {
    const options = { acks: "all", waitsForRoom: true, timeoutMs: APPEND_TIMEOUT_MS } as const;
    await Promise.all(
      inPortions(entries, BATCH_BYTES).map(async (portion) => {
        const initialBytes = portion.reduce((sum, entry) => sum + resultBytes(entry), 0);
        const builder = new BatchBuilder({ initialBytes });
        for (const entry of portion) builder.append(resultRecord(entry));
        await this.#keys.produce({ ...options, batch: builder.build() });
      }),
    );
  }

  async find(jobs: readonly ResultQuery[]): Promise<readonly Found[]> {
    const limit = { concurrency: PARALLEL_READS };
    const found = await mapConcurrently(jobs, limit, (job) => this.#lastAttemptOf(job));
    return found.filter((entry) => entry !== undefined);
  }

  async list({ before = Infinity, maxJobs }: ResultPage): Promise<readonly ResultPlace[]> {
    const replica = this.#replica;
    const places: ResultPlace[] = [];
    let end = Math.min(before, (await replica.listOffset("latest")).offset);
    let bytes = 0;
    while (end > replica.logStartOffset) {
      const read = await replica.read({ offset: --end, maxBytes: 1 });
      const records = read.batches.flatMap((batch) => [...decodeBatch(batch)]);
      for (const record of records.toReversed()) {
        if (record.offset > end) continue;
        const entry = resultEntryOf(record);
        const { partition, offset, position, finishedMs } = entry;
        places.push({ partition, offset, position, finishedMs });
        bytes += resultBytes(entry);
        if (places.length >= maxJobs || bytes >= PAGE_BYTES) return places;
        end = position;
      }
    }
    return places;
  }

  async #lastAttemptOf(job: ResultQuery): Promise<Found | undefined> {
    const wanted = { key: resultKey(job), maxRecords: 100, maxBytes: PAGE_BYTES };
    let last: Found | undefined;
    let fromOffset: number | undefined;
    do {
      const read = await this.#keys.read({ ...wanted, direction: "forwards", fromOffset });
      for (const record of read.batches.flatMap((batch) => [...decodeBatch(batch)])) {
        const entry = resultEntryOf(record);
        if (last === undefined || outranks(entry, last)) last = entry;
      }
      fromOffset = read.nextOffset;
    } while (fromOffset !== undefined);
    return job.position === undefined || job.position === last?.position ? last : undefined;
  }
}

/** Splits entries into lists of at most `maxBytes`. A larger entry stands alone. */
export function inPortions(entries: readonly ResultEntry[], maxBytes: number): ResultEntry[][] {
  const portions: ResultEntry[][] = [];
  let leftBytes = 0;
  for (const entry of entries) {
    const bytes = resultBytes(entry);
    if (bytes > leftBytes) {
      portions.push([]);
      leftBytes = maxBytes;
    }
    portions.at(-1)?.push(entry);
    leftBytes -= bytes;
  }
  return portions;
}
