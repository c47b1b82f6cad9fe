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
import type { JobAddress } from "../job-query.ts";
import {
  isResultMark,
  outranks,
  resultBytes,
  resultEntryOf,
  resultKey,
  resultMark,
  resultPlaceOf,
  resultRecord,
} from "./result-record.ts";

/** A whole batch is read for each result, so batches stay small. */
const BATCH_BYTES = 32 * 1024;
const PAGE_BYTES = 2 * 1024 * 1024;
const SCAN_BYTES = 256 * 1024;
const APPEND = { acks: "all", waitsForRoom: true, timeoutMs: 3_000 } as const;
const BATCH_MARKS = 500;
const PARALLEL_READS = 32;

type Found = ResultEntry & ResultPlace;

/** A stretch of the log, with its entries and its marks in their order. */
export interface ScannedResults {
  readonly entries: readonly ResultPlace[];
  readonly marks: readonly ResultPlace[];
  readonly nextPosition: number;
}

/** A queue's results, in a replica on this broker. */
export class LocalResultLog implements ResultLog {
  readonly #replica: PartitionService;
  readonly #keys: PartitionKeys;

  constructor(replica: PartitionService, keys: PartitionKeys) {
    this.#replica = replica;
    this.#keys = keys;
  }

  async append(entries: readonly ResultEntry[]): Promise<void> {
    await Promise.all(
      inPortions(entries, BATCH_BYTES).map(async (portion) => {
        const initialBytes = portion.reduce((sum, entry) => sum + resultBytes(entry), 0);
        const builder = new BatchBuilder({ initialBytes });
        for (const entry of portion) builder.append(resultRecord(entry));
        await this.#keys.produce({ ...APPEND, batch: builder.build() });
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
    // Erasure leaves gaps, and a log can only be read forwards. Steps grow to cross a gap.
    for (let step = 1; end > replica.logStartOffset;) {
      const offset = Math.max(replica.logStartOffset, end - step);
      const read = await replica.read({ offset, maxBytes: 1 });
      if (read.nextOffset < end && step > 1) {
        step = Math.floor(step / 2);
        continue;
      }
      const records = recordsOf(read).filter((record) => record.offset < end);
      // Marks are listed too, so that a page among many of them is not a long search.
      for (const record of records.toReversed()) {
        places.push(resultPlaceOf(record));
        bytes += isResultMark(record) ? 0 : resultBytes(resultEntryOf(record));
        if (places.length >= maxJobs || bytes >= PAGE_BYTES) return places;
      }
      end = Math.min(offset, records[0]?.offset ?? offset);
      step = records.length === 0 ? 2 * step : 1;
    }
    return places;
  }

  /** Reads some of the records from a position on, or from the first one that is left. */
  async scan(position: number): Promise<ScannedResults> {
    const offset = Math.max(position, this.#replica.logStartOffset);
    const read = await this.#replica.read({ offset, maxBytes: SCAN_BYTES });
    const records = recordsOf(read).filter((record) => record.offset >= offset);
    return {
      entries: records.filter((record) => !isResultMark(record)).map(resultPlaceOf),
      marks: records.filter(isResultMark).map(resultPlaceOf),
      nextPosition: read.nextOffset,
    };
  }

  /** Appends an erasure mark for each job. Resolves with the position of the last one. */
  async erase(jobs: readonly JobAddress[], wallMs: number): Promise<number> {
    let position = -1;
    for (let at = 0; at < jobs.length; at += BATCH_MARKS) {
      const portion = jobs.slice(at, at + BATCH_MARKS);
      const builder = new BatchBuilder();
      for (const job of portion) builder.append(resultMark(job, wallMs));
      // The permission was checked when the jobs' records got their marks.
      const request = { ...APPEND, batch: builder.build(), checkErasure: () => {} };
      position = (await this.#keys.produce(request)).baseOffset + portion.length - 1;
    }
    return position;
  }

  async #lastAttemptOf(job: ResultQuery): Promise<Found | undefined> {
    const wanted = { key: resultKey(job), maxRecords: 100, maxBytes: PAGE_BYTES };
    let last: Found | undefined;
    let fromOffset: number | undefined;
    do {
      const read = await this.#keys.read({ ...wanted, direction: "forwards", fromOffset });
      for (const record of recordsOf(read)) {
        const entry = isResultMark(record) ? undefined : resultEntryOf(record);
        if (entry === undefined || last === undefined || outranks(entry, last)) last = entry;
      }
      fromOffset = read.nextOffset;
    } while (fromOffset !== undefined);
    return job.position === undefined || job.position === last?.position ? last : undefined;
  }
}

function recordsOf({ batches }: { readonly batches: readonly Uint8Array[] }) {
  return batches.flatMap((batch) => [...decodeBatch(batch)]);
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
